/** The protocol names in the `Upgrade` header. */

/**
 * The protocol that carries many calls on one connection. A new version gets a new number, and both
 * versions are offered.
 */
export const FRAME_PROTOCOL = 'aether-call/1'

/** The protocol that carries many HTTP connections of the router on one connection. */
export const MULTIPLEXER_PROTOCOL = 'aether-trunk/1'
