/** Limits and defaults of a cluster that its clients also need. */

/**
 * Maximum number of voters. More would slow consensus without making it noticeably safer, so
 * further nodes stay learners.
 */
export const VOTERS_MAX = 5

/**
 * Maximum size of a control value. It is small because every node keeps the control state in
 * memory.
 */
export const CONTROL_VALUE_BYTES_MAX = 64 * 1_024

/**
 * Offset of the default cluster port from the HTTP port, as in 8080 and 8090. Nodes on one machine
 * have different HTTP ports, and so get different cluster ports.
 */
export const CLUSTER_PORT_OFFSET = 10
