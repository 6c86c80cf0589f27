import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'

/** Why a host gets no new certificate. */
const CertificateObstacle = z.object({
  kind: z.enum([
    'off',
    'wildcard',
    'address',
    'private-name',
    'unapproved',
    'file',
    'restored',
    'old-router',
    'settings',
    'no-router',
    'refused',
    'unavailable',
  ]),
  /** After a failed order, this is the authority's own text. */
  reason: z.string(),
  next: z.string(),
})
export type CertificateObstacle = Infer<typeof CertificateObstacle>

const HostCertificate = z.object({
  host: z.string(),
  blueprints: z.array(z.string()),
  /** Whether `auto_https` serves this host: that of `public_url`, or a name in `hosts`. */
  isRepository: z.optional(z.literal(true)),
  /**
   * An `overdue` certificate is in the last quarter of its lifetime. A `missing` one should have
   * been ordered, while an `unmanaged` host gets none.
   */
  state: z.enum(['valid', 'overdue', 'expired', 'missing', 'unmanaged']),
  source: z.optional(z.enum(['acme', 'file'])),
  expiresMs: z.optional(z.number()),
  isOrdering: z.optional(z.literal(true)),
  /** The earliest time of the next order. */
  nextOrderMs: z.optional(z.number()),
  obstacle: z.optional(CertificateObstacle),
})
export type HostCertificate = Infer<typeof HostCertificate>

export const listCertificates = endpoint({
  method: 'GET',
  path: '/certificates',
  summary:
    'List the hosts of public routes and of auto_https, each with its certificate or why it has none',
  right: 'administer',
  response: z.object({
    /** Whether ACME is on for routes, on any node. */
    isAutomatic: z.boolean(),
    certificates: z.array(HostCertificate),
  }),
})
export type CertificateList = Infer<typeof listCertificates.response>

export const renewCertificate = endpoint({
  method: 'POST',
  path: '/certificates/{host}/renewal',
  summary: 'Order a new certificate with a new key for one host now',
  right: 'administer',
  audit: { action: 'renew', subject: 'certificate {host}' },
  response: HostCertificate,
})

export const orderCertificates = endpoint({
  method: 'POST',
  path: '/certificates/orders',
  summary: 'Allow certificate orders on a restored server, and retry failed orders now',
  right: 'administer',
  audit: { action: 'resume', subject: 'certificate orders' },
  response: z.object({
    wasPaused: z.boolean(),
    /** The hosts whose back-off has been ended. */
    retried: z.array(z.string()),
  }),
})
