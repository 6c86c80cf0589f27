import { redact } from '../../base/redaction.ts'
import { showUpstreamUrl } from '../../base/upstream-url.ts'
import type { NamedFinding } from './checklist.ts'
import type { Facts } from './facts.ts'

/** Any URL, since logs may also name an upstream that has been removed. */
const ANY_URL = /\bhttps?:\/\/[^\s"\\]+/gi

/** Builds the support bundle: a JSON file with the findings and all responses, without secrets. */
export function supportBundle(
  { url, nowMs, ...responses }: Facts,
  findings: readonly NamedFinding[],
) {
  const time = new Date(nowMs).toISOString()
  const status = Object.entries(responses).map(([name, response]) => [
    name,
    response.ok ? response.value : { error: response.error.message },
  ])
  const content = redact({ time, server: url, findings, status: Object.fromEntries(status) })
  return {
    name: `aether-doctor-${time.replace(/[-:]|\.\d+/g, '')}.json`,
    text: `${JSON.stringify(content, null, 2).replace(ANY_URL, (each) => showUpstreamUrl(each))}\n`,
  }
}
