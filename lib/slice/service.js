/** What the author of a service imports as `aether/slice/service`; `service.d.ts` describes it. */

export { ServiceListener } from './service-listener.js'
export { connectToPeer } from './service-peers.js'
