/** The entry point `aether/slice/service` for service authors. */

export { PeerLinks } from './service-links.js'
export { ServiceListener } from './service-listener.js'
export { connectToPeer, LINK_PROTOCOL } from './service-peers.js'
