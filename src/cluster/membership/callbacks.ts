import type { TransportOptions } from '../wire/index.ts'

/** The transport callbacks that `ClusterMember` provides. The node provides the other options. */
export type TransportCallbacks = Pick<
  TransportOptions,
  | 'counts'
  | 'isSlow'
  | 'relaysFor'
  | 'onAccepted'
  | 'hello'
  | 'admit'
  | 'onMessage'
  | 'onConnected'
  | 'onDisconnected'
  | 'onRefused'
> &
  Required<
    Pick<
      TransportOptions,
      'onUnreachable' | 'onUntrustedCertificate' | 'onUnencryptedPeer' | 'onDuplicate' | 'onDrain'
    >
  > & { readonly requiresTls: () => boolean }
