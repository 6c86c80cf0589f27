/**
 * The router's loopback listener for internal routes. A router declares it through the setting
 * `internal_port`, so the descriptor needs no further kind of listener.
 */
import type { Listener, ServiceDescriptor } from './descriptor.ts'

/**
 * The offset keeps the default port, 19580, below the ports of instances. It is not a multiple of
 * 1,000, so that nodes on 8080 and 9080 do not collide with each other's service ports.
 */
export const INTERNAL_LISTENER = {
  portSetting: 'internalPort',
  portOffset: 11_500,
} as const satisfies Listener

export function isRouter({ subscribe }: ServiceDescriptor): boolean {
  return subscribe.includes('routes')
}

export function servesInternalRoutes(descriptor: ServiceDescriptor): boolean {
  return isRouter(descriptor) && INTERNAL_LISTENER.portSetting in descriptor.settings
}
