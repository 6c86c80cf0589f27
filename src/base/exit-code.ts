/**
 * Exit code of a node that has shut down cleanly for a requested restart. The program then replaces
 * itself, or exits with this code so that its supervisor starts it again. 75 is EX_TEMPFAIL in
 * sysexits.h, and Aether uses it for nothing else.
 */
export const EXIT_RESTART = 75
