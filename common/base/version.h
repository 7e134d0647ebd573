/* The version of Ordem, for --version and the Debian package.
 * tests/released/versions.txt lists the releases. */
#ifndef ORDEM_VERSION_H
#define ORDEM_VERSION_H

#define ORDEM_VERSION "2.2.0"

#endif
