/** Turns the words of a question or of the manual into search terms. */
import { stemmer } from 'stemmer'

/** Words that occur in almost any question, and so say nothing about its topic. */
const STOP_WORDS = new Set(
  `a about aether an and any are as at be by can could did do does for from get gets have how i if
  in into is it its let me my need of on or our should so that the their there this to us use using
  want was way we what when where which who why will with would you your`.split(/\s+/),
)

/** Each row lists words that readers use for the same thing. */
const SYNONYMS = [
  'delete remove purge erase',
  'https tls ssl',
  'upload deploy publish',
  'login sign',
  'upgrade update',
  'admin administrator',
  'forgot forgotten lost',
  'vulnerability cve advisory',
  'cleanup clean retention',
  'offline gapped',
  'undo rollback revert',
  'restore recover undelete',
  'colleague teammate developer',
  'memory ram heap',
  'monitor prometheus metrics',
  'cluster replication',
  'kubernetes k8s helm',
  'docker container',
  'sso oidc openid',
  'migrate move switch',
  'error fail failure',
  'enable activate',
].map((row) => row.split(' ').map(stemOf))

export function splitWords(text: string): string[] {
  return text.split(/[^\p{L}\p{N}]+/u)
}

/** Returns the stem of a word, or undefined for a stop word. */
export function termOf(word: string): string | undefined {
  const lowerCase = word.toLowerCase()
  return STOP_WORDS.has(lowerCase) ? undefined : stemOf(lowerCase)
}

function stemOf(word: string): string {
  // The stemmer would treat this word as the plural of "http".
  return word === 'https' ? word : stemmer(word)
}

/** Returns the other terms with the same meaning. */
export function synonymsOf(term: string): string[] {
  const row = SYNONYMS.find((terms) => terms.includes(term)) ?? []
  return row.filter((other) => other !== term)
}
