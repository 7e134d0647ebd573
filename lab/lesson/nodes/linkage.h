/* Marks the functions that a WebAssembly module gets from the page, and those that the page calls. */
#ifndef ORDEM_PAGE_LINKAGE_H
#define ORDEM_PAGE_LINKAGE_H

#ifdef __wasm__
#define IMPORT(name) __attribute__((import_module("page"), import_name(#name)))
#define EXPORT(name) __attribute__((export_name(#name)))
#else /* for lint */
#define IMPORT(name)
#define EXPORT(name)
#endif

#endif
