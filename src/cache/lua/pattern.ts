/** A part of a pattern. Sets have a 1 for each letter that they contain. */
export type Part =
  | { readonly kind: 'letters'; readonly set: Uint8Array; readonly repeat: string }
  | { readonly kind: 'open' | 'position' | 'close' | 'end' }
  /** What a capture has found, once more. */
  | { readonly kind: 'again'; readonly capture: number }
  /** `%b()`: from the first letter to the second one that belongs to it. */
  | { readonly kind: 'balance'; readonly open: number; readonly close: number }
  /** `%f[set]`: between a letter that is not in it and one that is. */
  | { readonly kind: 'frontier'; readonly set: Uint8Array }

/** The parts of a pattern without its `^`, or what is wrong with it. */
export function partsOf(pattern: string): readonly Part[] | string {
  const parts: Part[] = []
  let at = 0
  /** The set that begins at `at`, which moves behind it; a text says what is wrong. */
  const set = (): Uint8Array | string => {
    const letter = pattern[at++]
    if (letter === '.') return ANY
    if (letter === '%') {
      const name = pattern[at++]
      return name === undefined ? "malformed pattern (ends with '%')" : classOf(name)
    }
    if (letter !== '[') return only(letter ?? '')
    const end = endOfSet(pattern, at)
    if (end < 0) return "malformed pattern (missing ']')"
    const found = setIn(pattern.slice(at, end))
    at = end + 1
    return found
  }
  while (at < pattern.length) {
    const special = specialAt(pattern, at)
    if (typeof special === 'string') return special
    if (special !== undefined) {
      parts.push(special.part)
      at += special.length
      continue
    }
    const isFrontier = pattern.startsWith('%f', at)
    if (isFrontier) at += 2
    if (isFrontier && pattern[at] !== '[') return "missing '[' after '%f' in pattern"
    const found = set()
    if (typeof found === 'string') return found
    if (isFrontier) {
      parts.push({ kind: 'frontier', set: found })
      continue
    }
    const repeat = /[*+?-]/.exec(pattern[at] ?? '')?.[0] ?? ''
    at += repeat.length
    parts.push({ kind: 'letters', set: found, repeat })
  }
  return parts
}

/** What is no set of letters. */
function specialAt(
  pattern: string,
  at: number,
): { readonly part: Part; readonly length: number } | string | undefined {
  const letter = pattern[at]
  const next = pattern[at + 1] ?? ''
  if (letter === '(' && next === ')') return { part: { kind: 'position' }, length: 2 }
  if (letter === '(') return { part: { kind: 'open' }, length: 1 }
  if (letter === ')') return { part: { kind: 'close' }, length: 1 }
  if (letter === '$' && at === pattern.length - 1) return { part: { kind: 'end' }, length: 1 }
  if (letter !== '%') return undefined
  if (/\d/.test(next)) return { part: { kind: 'again', capture: Number(next) - 1 }, length: 2 }
  if (next !== 'b') return undefined
  if (at + 4 > pattern.length) return 'unbalanced pattern'
  const [open, close] = [pattern.charCodeAt(at + 2), pattern.charCodeAt(at + 3)]
  return { part: { kind: 'balance', open, close }, length: 4 }
}

/** Where the `]` of a set is, in which the first letter may be one too. */
function endOfSet(pattern: string, start: number): number {
  let at = pattern[start] === '^' ? start + 1 : start
  do {
    if (pattern[at] === '%') at++
    at++
  } while (at < pattern.length && pattern[at] !== ']')
  return at < pattern.length ? at : -1
}

/** The letters of `[...]`. */
function setIn(text: string): Uint8Array {
  const isNegated = text.startsWith('^')
  const set = new Uint8Array(256)
  for (let at = isNegated ? 1 : 0; at < text.length; at++) {
    if (text[at] === '%') {
      const named = classOf(text[++at] ?? '')
      for (let code = 0; code < 256; code++) set[code] = (set[code] ?? 0) | (named[code] ?? 0)
    } else if (text[at + 1] === '-' && at + 2 < text.length) {
      set.fill(1, text.charCodeAt(at), text.charCodeAt(at + 2) + 1)
      at += 2
    } else {
      set[text.charCodeAt(at)] = 1
    }
  }
  return isNegated ? set.map((has) => 1 - has) : set
}

function setOf(has: (code: number) => boolean): Uint8Array {
  return Uint8Array.from({ length: 256 }, (_, code) => (has(code) ? 1 : 0))
}

/** `%a` and the others; every other letter stands for itself. */
function classOf(name: string): Uint8Array {
  return CLASSES.get(name) ?? only(name)
}

function only(letter: string): Uint8Array {
  return SINGLES[letter.charCodeAt(0)] ?? NONE
}

const NONE = new Uint8Array(256)
const SINGLES = Array.from(NONE, (_, letter) => setOf((code) => code === letter))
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
  }).flatMap(([name, letters]) => {
    const set = setOf((code) => letters.test(String.fromCharCode(code)))
    return [[name, set] as const, [name.toUpperCase(), set.map((has) => 1 - has)] as const]
  }),
)
