/**
 * Implements the version order of maven-resolver 2 (`GenericVersion`), which ranges and metadata
 * use from Maven 3.10 on. Older Maven versions sort `main` above `0.0.0`. Maven's other order,
 * `ComparableVersion`, differs for about one in twenty pairs of unusual versions.
 *
 * A version is a list of numbers and words, split at `.`, `-`, `_` and where digits meet other
 * characters. Known words (alpha < beta < milestone < rc = cr < snapshot < "" = ga = final =
 * release < sp) come before unknown words, which compare as lowercase text. Missing items count as
 * zero or "", so `1`, `1.0` and `1-ga` are equal. Versions that begin with a word come before all
 * that begin with a number.
 */

/**
 * Returns a negative number, zero or a positive number, in `GenericVersion` order. Different
 * strings can compare as equal.
 */
export function compareVersions(a: string, b: string): number {
  return compareItems(parseItems(a), parseItems(b))
}

/**
 * Returns the distinct versions in ascending order. Equal versions are ordered by their text, so
 * the result does not depend on the input order.
 */
export function sortVersions(versions: Iterable<string>): string[] {
  return [...new Set(versions)]
    .sort()
    .map((version) => ({ version, items: parseItems(version) }))
    .sort((a, b) => compareItems(a.items, b.items))
    .map(({ version }) => version)
}

/**
 * Reports whether a version ends with `-SNAPSHOT`, or with a timestamp and build number.
 * `1.0SNAPSHOT` and `1.0.SNAPSHOT` are releases, because maven-resolver would not recognise their
 * timestamped forms. `1.0-snapshot` is a release too, since case matters.
 */
export function isSnapshot(version: string): boolean {
  return SNAPSHOT.test(version) || TIMESTAMPED.test(version)
}

/**
 * Returns maven-resolver's base version, which names the version directory: `1.0-20240102.030405-6`
 * → `1.0-SNAPSHOT`.
 */
export function baseVersionOf(version: string): string {
  return version.replace(TIMESTAMPED, '$1SNAPSHOT')
}

/**
 * Reports whether the version is neither a SNAPSHOT nor a pre-release such as `2.0-rc1`, `2.0.0.M3`
 * or `2.0b1`. An unknown qualifier, such as `-jre`, is final.
 */
export function isFinalRelease(version: string): boolean {
  if (isSnapshot(version)) return false
  return !parseItems(version.replace(BUILD_IDS, '')).some(
    ({ isNumber, weight, text }) => !isNumber && (weight < 0 || PRE_RELEASE_WORDS.has(text)),
  )
}

/** SemVer's build metadata, and a commit's hash, in which `a1` or `b2` is no alpha or beta. */
const BUILD_IDS = /\+.*|(?<=^|[.-])[gv]?[0-9a-f_]{7,}(?=$|[.+-])/g

/** Pre-release qualifiers that Maven does not know, and therefore sorts after the release. */
const PRE_RELEASE_WORDS: ReadonlySet<string> = new Set([
  'branch',
  'canary',
  'dev',
  'develop',
  'ea',
  'eap',
  'experimental',
  'feature',
  'nightly',
  'pr',
  'pre',
  'prerelease',
  'preview',
  'pull',
])

const SNAPSHOT = /(?:^|-)SNAPSHOT$/
const TIMESTAMPED = /^(|.*-)[0-9]{8}\.[0-9]{6}-[0-9]+$/

/**
 * A number or word in a version. Items of the same kind compare by weight, then by text. A missing
 * item has weight 0. A number's text is its significant digits and its weight is their count, so
 * numbers may have any size.
 */
type Item = { readonly isNumber: boolean; readonly weight: number; readonly text: string }

const ZERO: Item = { isNumber: true, weight: 0, text: '' }

/** Range bounds that sort before and after every number. They are valid only as the last item. */
const BOUNDS = new Map<string, Item>([
  ['min', { isNumber: true, weight: -1, text: '' }],
  ['max', { isNumber: true, weight: Number.POSITIVE_INFINITY, text: '' }],
])

const QUALIFIERS = new Map<string, Item>(
  Object.entries({
    alpha: -5,
    beta: -4,
    milestone: -3,
    rc: -2,
    cr: -2,
    snapshot: -1,
    ga: 0,
    final: 0,
    release: 0,
    sp: 1,
  }).map(([word, weight]) => [word, { isNumber: false, weight, text: '' }]),
)

const UNKNOWN_WORD_WEIGHT = 2

/** Abbreviated qualifiers. They apply only directly before a digit, as in `1.0b2`. */
const ABBREVIATIONS = new Map([
  ['a', 'alpha'],
  ['b', 'beta'],
  ['m', 'milestone'],
])

function compareItems(left: readonly Item[], right: readonly Item[]): number {
  let previousIsNumber = true
  for (let i = 0; ; i++) {
    const a = left[i]
    const b = right[i]
    if (a === undefined) return b === undefined ? 0 : -compareToPadding(right, i)
    if (b === undefined) return compareToPadding(left, i)
    if (a.isNumber !== b.isNumber) {
      if (i === 0) return a.isNumber ? compareToWord(a) : -compareToWord(b)
      // The side that continues the current run of numbers or words is compared with padding.
      if (a.isNumber === previousIsNumber) return compareToPadding(left, i, previousIsNumber)
      return -compareToPadding(right, i, previousIsNumber)
    }
    const order = compareItem(a, b)
    if (order !== 0) return order
    previousIsNumber = a.isNumber
  }
}

/** Compares a leading number with a leading word. Every number except `min` is higher. */
function compareToWord({ weight }: Item): number {
  return weight < 0 ? -1 : 1
}

function compareItem(a: Item, b: Item): number {
  if (a.weight !== b.weight) return a.weight < b.weight ? -1 : 1
  if (a.text === b.text) return 0
  return a.text < b.text ? -1 : 1
}

/**
 * Compares the items from `start` on with zero padding. If `isNumber` is set, it compares only the
 * numbers (true) or only the words (false).
 */
function compareToPadding(items: readonly Item[], start: number, isNumber?: boolean): number {
  for (let i = start; i < items.length; i++) {
    const item = items[i] as Item
    if (isNumber !== undefined && item.isNumber !== isNumber) continue
    if (item.weight !== 0) return Math.sign(item.weight)
  }
  return 0
}

function parseItems(version: string): readonly Item[] {
  const items: Item[] = []
  const end = version.length
  let at = 0
  while (at < end) {
    const start = at
    const isNumber = isDigit(version, at)
    while (at < end && !isSeparator(version, at) && isDigit(version, at) === isNumber) at++
    const token = version.slice(start, at)
    const beforeDigit = isDigit(version, at)
    if (isSeparator(version, at)) at++
    if (token === '') items.push(ZERO)
    else if (isNumber) items.push(numberItem(token))
    else items.push(wordItem(token.toLowerCase(), { beforeDigit, atEnd: at === end }))
  }
  if (items.length === 0) items.push(ZERO)
  trimZeros(items)
  return items
}

function numberItem(digits: string): Item {
  const text = digits.replace(/^0+/, '')
  return { isNumber: true, weight: text.length, text }
}

function wordItem(text: string, place: { beforeDigit: boolean; atEnd: boolean }): Item {
  const bound = place.atEnd ? BOUNDS.get(text) : undefined
  if (bound !== undefined) return bound
  const word = place.beforeDigit ? (ABBREVIATIONS.get(text) ?? text) : text
  return QUALIFIERS.get(word) ?? { isNumber: false, weight: UNKNOWN_WORD_WEIGHT, text }
}

/**
 * Drops the trailing zeros of each run of numbers or words. Only the last run may be dropped
 * entirely.
 */
function trimZeros(items: Item[]): void {
  let atRunEnd = true
  for (let i = items.length - 1; i > 0; i--) {
    const item = items[i] as Item
    const continuesRun = items[i - 1]?.isNumber === item.isNumber
    const isTrailingZero: boolean = atRunEnd && item.weight === 0
    const isLastItem = i === items.length - 1
    const isTrimmed: boolean = isTrailingZero && (continuesRun || isLastItem)
    if (isTrimmed) items.splice(i, 1)
    atRunEnd = isTrimmed || !continuesRun
  }
}

const DIGIT_0 = '0'.charCodeAt(0)
const DIGIT_9 = '9'.charCodeAt(0)
const DOT = '.'.charCodeAt(0)
const HYPHEN = '-'.charCodeAt(0)
const UNDERSCORE = '_'.charCodeAt(0)

function isDigit(version: string, at: number): boolean {
  const code = version.charCodeAt(at)
  return code >= DIGIT_0 && code <= DIGIT_9
}

function isSeparator(version: string, at: number): boolean {
  const code = version.charCodeAt(at)
  return code === DOT || code === HYPHEN || code === UNDERSCORE
}
