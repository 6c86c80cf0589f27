import { hasRules } from './cleanup-rules.ts'
import type { RepositorySettings } from './repository.ts'

/** Sentences on settings that are valid, but probably do not do what was meant. */
export function warningsOn(
  settings: RepositorySettings[string],
  hasAdvisories = true,
): readonly string[] {
  if (settings.type === 'group' || settings.type === 'cache') return []
  if (settings.type === 'proxy') {
    const isIdle = settings.minAge === undefined && settings.minAgeExempt?.length
    return sentences(
      isIdle ? NO_MIN_AGE : warnOfMinutes('min-age', settings.minAge),
      settings.refuse?.length && !hasAdvisories ? NO_ADVISORIES : undefined,
    )
  }
  const { keepAge, keepUsed, cleanupInclude, cleanupExclude } = settings
  if (!hasRules(settings)) return cleanupInclude?.length || cleanupExclude?.length ? [NO_RULES] : []
  return sentences(warnOfMinutes('keep-age', keepAge), warnOfMinutes('keep-used', keepUsed))
}

const NO_MIN_AGE = 'min-age-exempt has no effect without min-age.'

const NO_ADVISORIES = 'refuse has no effect until advisories are loaded: aether advisories update'

const NO_RULES =
  'cleanup-include and cleanup-exclude have no effect without a rule such as keep-versions.'

function sentences(...all: readonly (string | undefined)[]): readonly string[] {
  return all.filter((each) => each !== undefined)
}

/** A sentence for a time in `m`, which people write for months. */
function warnOfMinutes(setting: string, text: string | undefined): string | undefined {
  const [, digits] = /^(\d+(?:\.\d+)?)\s*m$/i.exec(text?.trim() ?? '') ?? []
  if (digits === undefined) return undefined
  const days = Math.round(Number(digits) * 30)
  return `${setting} ${text} means minutes. For months write ${days}d, for minutes ${digits}min.`
}
