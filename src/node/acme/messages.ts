/** The parts of the ACME resources (RFC 8555, section 7.1) that an order needs. */
import * as z from 'zod/mini'
import type { AttemptFailure } from './schedule.ts'

/** Length limit of the URLs, tokens and reasons that are stored. */
const TEXT_LENGTH_MAX = 1_000

export const Url = z.url({ protocol: /^https$/ }).check(z.maxLength(TEXT_LENGTH_MAX))

export const Directory = z.object({
  newNonce: Url,
  newAccount: Url,
  newOrder: Url,
  meta: z.nullish(z.object({ externalAccountRequired: z.nullish(z.boolean()) })),
})

export const AccountState = z.object({ contact: z.nullish(z.array(z.string())) })

export const Problem = z.object({
  type: z.nullish(z.string()),
  detail: z.nullish(z.string()),
  subproblems: z.nullish(z.array(z.object({ detail: z.nullish(z.string()) }))),
})

export const Resource = z.object({ status: z.string() })

export const Order = z.object({
  status: z.string(),
  authorizations: z.array(Url),
  finalize: Url,
  // Some authorities send an empty value until there is a certificate.
  certificate: z.catch(z.optional(Url), undefined),
  error: z.nullish(Problem),
})
export type Order = z.output<typeof Order>

export const Authorization = z.object({
  status: z.string(),
  challenges: z._default(
    z.array(
      z.object({
        type: z.string(),
        url: Url,
        status: z.string(),
        // A token becomes part of a path, and of the router's report.
        token: z.catch(z.optional(z.string().check(z.regex(/^[\w-]{1,256}$/))), undefined),
        error: z.nullish(Problem),
      }),
    ),
    [],
  ),
})

/** Returns the authority's own explanation of a problem, if it gave one. */
export function explain(problem: z.output<typeof Problem> | null | undefined): string | undefined {
  const details = [problem, ...(problem?.subproblems ?? [])].flatMap((it) => it?.detail || [])
  return [...new Set(details)].join(': ') || problem?.type || undefined
}

/** Ends an attempt. */
export class AcmeError extends Error {
  readonly failure: AttemptFailure

  constructor(
    kind: AttemptFailure['kind'],
    reason: string,
    response: Pick<AttemptFailure, 'retryAfterMs' | 'status'> = {},
  ) {
    super(reason.slice(0, TEXT_LENGTH_MAX).replace(/\s+/g, ' '))
    this.failure = { kind, reason: this.message, ...response }
  }

  /** Whether the authority has refused the request itself, and not just for the time being. */
  get isFinal(): boolean {
    const { kind, status, retryAfterMs } = this.failure
    return kind === 'refused' && status !== 429 && retryAfterMs === undefined
  }
}
