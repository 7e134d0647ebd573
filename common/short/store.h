/* Lets a command of your own (command_define in short.h) read and change several keys:
 *
 *     static const char *copy_to(const char *value, const char *argument)     COPY a b gives b the value of a
 *     {
 *         store_set(argument, value);
 *         return value;
 *     }
 *
 * The command's own key always gets the value that the function returns. Its `deliver` line names each other
 * key that it has set, in `also_stored`. */
#ifndef ORDEM_SHORT_STORE_H
#define ORDEM_SHORT_STORE_H

/* The linker sees other names. So a program that does not include this header may use these for itself. */
#define store_get     ordem_store_get
#define store_set     ordem_store_set
#define store_own_key ordem_store_own_key

/* Returns a key's value at this node, or "" if it has none. Any function may call it. The text stays valid,
 * also after the key has changed. */
const char *store_get(const char *key);

/* Gives a key a copy of the value; NULL removes the key. Only a function of command_define may call it. */
void store_set(const char *key, const char *value);

/* Returns the key of the command whose function is running, and "" at any other time. */
const char *store_own_key(void);

#endif
