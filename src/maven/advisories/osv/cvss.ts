/** The base score of a CVSS 3 vector, by section 7 of FIRST's specification of version 3.1. */
import { ownValue } from '../../../base/own-value.ts'

const IMPACT = { H: 0.56, L: 0.22, N: 0 }

/** Undefined for any other text, CVSS 2 and 4 included. */
export function cvssScore(vector: string): number | undefined {
  const [version = '', ...metrics] = vector.split('/')
  if (!/^CVSS:3\.[01]$/.test(version)) return undefined
  const values = new Map(metrics.map((metric) => metric.split(':') as [string, string]))
  const weigh = (metric: string, weights: Readonly<Record<string, number>>) =>
    ownValue(weights, values.get(metric) ?? '') ?? Number.NaN

  const isScopeChanged = values.get('S') === 'C'
  const privileges = isScopeChanged ? { N: 0.85, L: 0.68, H: 0.5 } : { N: 0.85, L: 0.62, H: 0.27 }
  const exploitability =
    8.22 *
    weigh('AV', { N: 0.85, A: 0.62, L: 0.55, P: 0.2 }) *
    weigh('AC', { L: 0.77, H: 0.44 }) *
    weigh('PR', privileges) *
    weigh('UI', { N: 0.85, R: 0.62 })
  const harm = 1 - (1 - weigh('C', IMPACT)) * (1 - weigh('I', IMPACT)) * (1 - weigh('A', IMPACT))
  const impact = isScopeChanged ? 7.52 * (harm - 0.029) - 3.25 * (harm - 0.02) ** 15 : 6.42 * harm
  if (Number.isNaN(impact + exploitability)) return undefined
  if (impact <= 0) return 0
  const score = Math.min(10, (isScopeChanged ? 1.08 : 1) * (impact + exploitability))
  // Rounds up to one decimal, without the error of floating point.
  return Math.ceil(Math.round(score * 100_000) / 10_000) / 10
}
