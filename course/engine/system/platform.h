/* The conventions of each operating system, and the commands that install the students' tools there. */
#ifndef ORDEM_ENGINE_PLATFORM_H
#define ORDEM_ENGINE_PLATFORM_H

/* Of three values, the one for the system that this program is compiled for. */
#if defined(_WIN32)
#define PLATFORM_CHOOSE(on_linux, on_macos, on_windows) on_windows
#elif defined(__APPLE__)
#define PLATFORM_CHOOSE(on_linux, on_macos, on_windows) on_macos
#else
#define PLATFORM_CHOOSE(on_linux, on_macos, on_windows) on_linux
#endif

#define PLATFORM_IS_LINUX   PLATFORM_CHOOSE(1, 0, 0)
#define PLATFORM_IS_MACOS   PLATFORM_CHOOSE(0, 1, 0)
#define PLATFORM_IS_WINDOWS PLATFORM_CHOOSE(0, 0, 1)

/* Between the folders of PATH, or of Java's class path. */
#define PLATFORM_PATH_LIST_SEPARATOR PLATFORM_CHOOSE(":", ":", ";")

#define PLATFORM_INSTALL_PYTHON                                                                              \
    PLATFORM_CHOOSE("sudo apt install python3", "xcode-select --install", "winget install Python.Python.3.12")
#define PLATFORM_INSTALL_JAVA                                                                                \
    PLATFORM_CHOOSE("sudo apt install default-jdk-headless", "brew install --cask temurin",                  \
                    "winget install EclipseAdoptium.Temurin.17.JDK")
#define PLATFORM_INSTALL_JAVASCRIPT                                                                          \
    PLATFORM_CHOOSE("sudo apt install nodejs", "brew install node", "winget install OpenJS.NodeJS.LTS")
#define PLATFORM_INSTALL_C "sudo apt install gcc" /* the library for C needs Linux */

#endif
