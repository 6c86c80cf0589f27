/** The findings in the contents of one version, jar or slice. */
import type { Finding } from '../../../api-types/advisories.ts'
import { commonName, SEVERITIES } from '../../../api-types/advisories-text.ts'
import type { Contents } from '../../../api-types/contents.ts'
import { describeChain, describeDoubts } from '../../../api-types/contents-text.ts'
import type { Checked } from '../../../api-types/findings.ts'
import { showCount } from '../../../base/text.ts'
import { formatGav } from '../../model/coordinates.ts'
import type { Matcher } from '../osv/matcher.ts'

export function check(matcher: Matcher, contents: Contents): Checked {
  const { components } = contents
  const itself = components.find(({ evidence }) => evidence === 'itself')
  const chains = new Map(components.map((it) => [formatGav(it), describeChain(it)]))
  const findings = matcher
    .findings(components, itself)
    .map((finding) => ({ ...finding, where: chains.get(finding.component) ?? '' }))
  return { findings, components: components.length, doubts: describeDoubts(contents) }
}

export function isOpen({ dismissal }: Finding): boolean {
  return dismissal === undefined
}

/** One sentence on the open findings of `artifact`; undefined when it has none. */
export function warningOn(artifact: string, { findings }: Checked): string | undefined {
  const open = findings.filter(isOpen)
  const [worst] = open
  if (worst === undefined) return undefined
  const counts = SEVERITIES.flatMap((severity) => {
    const { length } = open.filter(({ advisory }) => advisory.severity === severity)
    return length === 0 ? [] : `${length} ${severity}`
  })
  const fix = worst.fixedIn === undefined ? 'without a fix' : `fixed in ${worst.fixedIn}`
  const first = `${commonName(worst.advisory)} in ${worst.component}, ${fix}`
  const total = showCount(open.length, 'finding')
  return `${artifact} has ${total} (${counts.join(', ')}), the worst ${first}.`
}
