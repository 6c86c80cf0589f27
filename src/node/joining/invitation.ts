/** The text form of an invitation, which users copy: `a.example.com:8090/<secret>`. */
import { type Address, formatAddress, parseAddress } from '../../cluster/wire/index.ts'

export type Invitation = {
  /** Cluster address of the member that created the invitation. */
  readonly address: Address
  readonly secret: Uint8Array
}

/** Secret length, enough to resist brute force even against a recorded handshake. */
export const INVITATION_BYTES = 24

export function formatInvitation({ address, secret }: Invitation): string {
  return `${formatAddress(address)}/${Buffer.from(secret).toString('hex')}`
}

/**
 * Parses an invitation, or returns undefined. Ignores white space, since terminals wrap long lines.
 */
export function parseInvitation(text: string): Invitation | undefined {
  const [, host = '', hex = ''] = /^(.+)\/([0-9a-f]+)$/i.exec(text.replace(/\s/g, '')) ?? []
  const address = parseAddress(host)
  if (address === undefined || hex.length !== 2 * INVITATION_BYTES) return undefined
  return { address, secret: Buffer.from(hex, 'hex') }
}
