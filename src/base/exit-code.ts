/**
 * The exit code of a node that was asked to restart and has closed everything: its supervisor
 * starts it again. 75 is EX_TEMPFAIL of sysexits.h; Aether uses it for nothing else.
 */
export const EXIT_RESTART = 75
