/** One element of a Lua pattern. A set has 256 entries, with a 1 for each byte that it contains. */
export type Part =
  | { readonly kind: 'letters'; readonly set: Uint8Array; readonly repeat: string }
  | { readonly kind: 'open' | 'position' | 'close' | 'end' }
  /** `%1` to `%9`: a back-reference to a capture. */
  | { readonly kind: 'again'; readonly capture: number }
  /** `%b()`: text from an opening character to its matching closing character. */
  | { readonly kind: 'balance'; readonly open: number; readonly close: number }
  /** `%f[set]`: the position between a character outside the set and a character in the set. */
  | { readonly kind: 'frontier'; readonly set: Uint8Array }

/** Parses a pattern without its leading `^`. Returns an error message if it is malformed. */
export function parsePattern(pattern: string): readonly Part[] | string {
  const parts: Part[] = []
  let at = 0
  /** Parses the character set at `at` and advances past it. Returns a message on error. */
  const readSet = (): Uint8Array | string => {
    const char = pattern[at++]
    if (char === '.') return ANY
    if (char === '%') {
      const name = pattern[at++]
      return name === undefined ? "malformed pattern (ends with '%')" : classOf(name)
    }
    if (char !== '[') return singleCharSet(char ?? '')
    const end = endOfSet(pattern, at)
    if (end < 0) return "malformed pattern (missing ']')"
    const set = parseSet(pattern.slice(at, end))
    at = end + 1
    return set
  }
  while (at < pattern.length) {
    const special = parseSpecial(pattern, at)
    if (typeof special === 'string') return special
    if (special !== undefined) {
      parts.push(special.part)
      at += special.length
      continue
    }
    const isFrontier = pattern.startsWith('%f', at)
    if (isFrontier) at += 2
    if (isFrontier && pattern[at] !== '[') return "missing '[' after '%f' in pattern"
    const set = readSet()
    if (typeof set === 'string') return set
    if (isFrontier) {
      parts.push({ kind: 'frontier', set })
      continue
    }
    const next = pattern[at] ?? ''
    const repeat = REPEAT_SIGNS.has(next) ? next : ''
    at += repeat.length
    parts.push({ kind: 'letters', set, repeat })
  }
  return parts
}

/**
 * Parses `(`, `)`, `()`, a final `$`, a back-reference or `%b`. Returns undefined for any other
 * element, and a message on error.
 */
function parseSpecial(
  pattern: string,
  at: number,
): { readonly part: Part; readonly length: number } | string | undefined {
  const char = pattern[at]
  const next = pattern[at + 1] ?? ''
  if (char === '(' && next === ')') return { part: { kind: 'position' }, length: 2 }
  if (char === '(') return { part: { kind: 'open' }, length: 1 }
  if (char === ')') return { part: { kind: 'close' }, length: 1 }
  if (char === '$' && at === pattern.length - 1) return { part: { kind: 'end' }, length: 1 }
  if (char !== '%') return undefined
  if (/\d/.test(next)) return { part: { kind: 'again', capture: Number(next) - 1 }, length: 2 }
  if (next !== 'b') return undefined
  if (at + 4 > pattern.length) return 'unbalanced pattern'
  const open = pattern.charCodeAt(at + 2)
  const close = pattern.charCodeAt(at + 3)
  return { part: { kind: 'balance', open, close }, length: 4 }
}

/** Returns the offset of the `]` that closes a set, or -1. A leading `]` is a member of the set. */
function endOfSet(pattern: string, start: number): number {
  let at = pattern[start] === '^' ? start + 1 : start
  do {
    if (pattern[at] === '%') at++
    at++
  } while (at < pattern.length && pattern[at] !== ']')
  return at < pattern.length ? at : -1
}

/** Parses the content of `[...]` into a set. */
function parseSet(text: string): Uint8Array {
  const isNegated = text.startsWith('^')
  const set = new Uint8Array(256)
  for (let at = isNegated ? 1 : 0; at < text.length; at++) {
    if (text[at] === '%') {
      at++
      const classSet = classOf(text[at] ?? '')
      for (let code = 0; code < 256; code++) if (classSet[code] === 1) set[code] = 1
    } else if (text[at + 1] === '-' && at + 2 < text.length) {
      set.fill(1, text.charCodeAt(at), text.charCodeAt(at + 2) + 1)
      at += 2
    } else {
      set[text.charCodeAt(at)] = 1
    }
  }
  return isNegated ? complementOf(set) : set
}

function complementOf(set: Uint8Array): Uint8Array {
  return set.map((has) => 1 - has)
}

function setOf(has: (code: number) => boolean): Uint8Array {
  return Uint8Array.from({ length: 256 }, (_, code) => (has(code) ? 1 : 0))
}

/** Returns the set for a class such as `%a`. Any other escaped character matches itself. */
function classOf(name: string): Uint8Array {
  return CLASSES.get(name) ?? singleCharSet(name)
}

function singleCharSet(char: string): Uint8Array {
  return SINGLE_CHAR_SETS[char.charCodeAt(0)] ?? NONE
}

const REPEAT_SIGNS = new Set(['*', '+', '?', '-'])
const NONE = new Uint8Array(256)
const SINGLE_CHAR_SETS = Array.from(NONE, (_, char) => setOf((code) => code === char))
const ANY = setOf(() => true)
const CLASSES = new Map(
  Object.entries({
    a: /[A-Za-z]/,
    c: /[^ -~\x80-\xff]/,
    d: /\d/,
    l: /[a-z]/,
    p: /[!-/:-@[-`{-~]/,
    s: /[\t-\r ]/,
    u: /[A-Z]/,
    w: /[A-Za-z0-9]/,
    x: /[A-Fa-f0-9]/,
    z: /\0/,
  }).flatMap(([name, regex]) => {
    const set = setOf((code) => regex.test(String.fromCharCode(code)))
    // The uppercase name of a class stands for its complement.
    return [[name, set] as const, [name.toUpperCase(), complementOf(set)] as const]
  }),
)
