import cvss from 'ae-cvss-calculator'

const VERSIONS = new Map<string, typeof cvss.Cvss3P0 | typeof cvss.Cvss3P1 | typeof cvss.Cvss4P0>([
  ['CVSS:3.0', cvss.Cvss3P0],
  ['CVSS:3.1', cvss.Cvss3P1],
  ['CVSS:4.0', cvss.Cvss4P0],
])

/** Returns the base score of a CVSS 3 or 4 vector, or undefined for any other text. */
export function cvssScore(text: string): number | undefined {
  const Vector = VERSIONS.get(text.slice(0, text.indexOf('/')))
  if (Vector === undefined) return undefined
  try {
    const vector = new Vector(text)
    if (!vector.isBaseFullyDefined()) return undefined
    const scores = vector.calculateScores()
    return 'baseMetricsOnly' in scores ? scores.baseMetricsOnly : scores.base
  } catch {
    return undefined
  }
}
