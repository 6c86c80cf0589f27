/** What the author of a service imports as `aether/slice/service`. */

export { PeerLinks } from './service-links.js'
export { ServiceListener } from './service-listener.js'
export { connectToPeer, LINK_PROTOCOL } from './service-peers.js'
