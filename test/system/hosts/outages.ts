/** Whether requests have kept failing while no status said why. Pure. */

/** A request of a client that sends one after the other. */
export type Attempt = { readonly sentMs: number; readonly failure: string | undefined }

export type Outage = { readonly fromMs: number; readonly toMs: number; readonly failure: string }

/** Each run of failures, from the sending of its first request to that of its last. */
export function outagesOf(attempts: readonly Attempt[]): Outage[] {
  const outages: Outage[] = []
  for (const [at, { sentMs, failure }] of attempts.entries()) {
    if (failure === undefined) continue
    const before = attempts[at - 1]?.failure === undefined ? undefined : outages.pop()
    outages.push({ fromMs: before?.fromMs ?? sentMs, toMs: sentMs, failure })
  }
  return outages
}

/** The longest part of the outage without one of the moments at which a status explained it. */
export function unexplainedMs({ fromMs, toMs }: Outage, explainedAtMs: readonly number[]): number {
  const moments = [fromMs, ...explainedAtMs.filter((ms) => ms > fromMs && ms < toMs), toMs]
  return Math.max(...moments.slice(1).map((ms, at) => ms - moments[at]!))
}
