/** Finds the calls and assignments of a Gradle script, with the values that they are given. */
import { type Language, type Token, tokenize } from './gradle-tokens.ts'

/** A value is a template, in which `${name}` stands for a variable or for something unknown. */
type Argument = { readonly key: string | undefined; readonly value: string }

export type Call = Pick<Token, 'block' | 'outermost' | 'isArgument'> & {
  /** The function or variable with its receivers, such as `jacoco.toolVersion`. */
  readonly path: string
  /** The last part of the path, or all of a quoted key such as `'netty.version'`. */
  readonly name: string
  readonly isAssignment: boolean
  readonly args: readonly Argument[]
}

/** The value of an expression that is neither a string nor a variable. */
export const UNKNOWN = `\${?}`

/** The functions that read a property, or an entry of a catalog, by its name. */
const GETTER = /(?:^|\.)(?:property|findProperty|gradleProperty|findLibrary|findVersion)$/

/** Conversions that leave a value as it is. */
const CONVERSION = /(?:\.(?:get|toString|asProvider|requiredVersion))+$/

/** What follows the name in `a = v`, `["a"] = v`, `a: v`, `a: String = v` and `a by extra(v)`. */
const ASSIGNMENT = {
  groovy: /^(?:\] =|[=:])(?! [=:~])/,
  kotlin: /^(?:\] =|(?:: \w+ (?:\? )?)?(?:=|by (?:\w+\.)?extra [({]))(?! =)/,
}

/** A string that no call takes directly, as in `a ? "b" : "c"`, becomes a nameless assignment. */
export function callsIn(script: string, language: Language): readonly Call[] {
  const tokens = new Tokens(tokenize(script, language), language)
  const calls: Call[] = []
  let receiver = ''
  for (const [at, { kind, text, startsLine, ...place }] of tokens.all.entries()) {
    if (startsLine && !place.isArgument) receiver = ''
    if (kind === 'string' && !tokens.taken.has(at)) {
      const args = [{ key: undefined, value: tokens.valueAt(at).value }]
      calls.push({ ...place, path: receiver, name: '', isAssignment: true, args })
    }
    const found = kind === 'symbol' ? tokens.mapAt(at) : tokens.callAt(at)
    if (found === undefined) continue
    const name = kind === 'word' ? text.slice(text.lastIndexOf('.') + 1) : text
    calls.push({ ...place, ...found, path: text, name })
    if (kind === 'word' && (found.isAssignment || receiver === '')) receiver = text
  }
  return calls
}

class Tokens {
  readonly all: readonly Token[]
  /** The positions of the tokens that are part of a value. */
  readonly taken = new Set<number>()
  readonly #language: Language
  /** The position of the closing bracket for each opening one. */
  readonly #ends = new Map<number, number>()

  constructor(all: readonly Token[], language: Language) {
    this.#language = language
    this.all = all
    const open: number[] = []
    for (const at of all.keys()) {
      if (this.#is(at, '([{')) open.push(at)
      else if (this.#is(at, ')]}')) this.#ends.set(open.pop() ?? -1, at)
    }
  }

  callAt(at: number): (Pick<Call, 'isAssignment' | 'args'> & { isArgument?: true }) | undefined {
    const assigned = this.#assignedAt(at)
    if (assigned !== undefined) {
      const args = this.#is(assigned, '[')
        ? this.#argumentsAt(assigned + 1)
        : [{ key: undefined, value: this.valueAt(assigned).value }]
      // Groovy's named arguments need no brackets.
      return { isAssignment: true, args, ...(this.#is(assigned - 1, ':') && { isArgument: true }) }
    }
    const next = this.all[at + 1]
    if (this.all[at]?.kind === 'word' && next?.kind !== 'symbol' && next?.startsLine === false) {
      return { isAssignment: false, args: this.#argumentsAt(at + 1) }
    }
    // The value in `a by extra(v)` belongs to the assignment.
    return this.#is(at + 1, '(') && !this.taken.has(at + 2)
      ? { isAssignment: false, args: this.#argumentsAt(at + 2) }
      : undefined
  }

  /** Reads a map such as `[group: 'g', name: 'a']` as a call with named arguments. */
  mapAt(at: number): Pick<Call, 'isAssignment' | 'args'> | undefined {
    const isMap = this.#is(at, '[') && this.#is(at + 2, ':')
    return isMap ? { isAssignment: false, args: this.#argumentsAt(at + 1) } : undefined
  }

  #assignedAt(at: number): number | undefined {
    const following = this.all.slice(at + 1, at + 7)
    const texts = following.map(({ kind, text }) => (kind === 'string' ? '"' : text))
    const form = ASSIGNMENT[this.#language].exec(texts.join(' '))?.[0]
    // A type of Kotlin is no name, and neither is the `b` in `a ? b : c`.
    const isName = !this.#is(at - 1, this.#language === 'kotlin' ? ':' : '?')
    return form === undefined || !isName ? undefined : at + 1 + form.split(' ').length
  }

  #argumentsAt(first: number): readonly Argument[] {
    const args: Argument[] = []
    for (let at = first; at < this.all.length && !this.#is(at, ')]}'); at++) {
      const key = this.#is(at + 1, ':=') ? this.all[at]?.text : undefined
      const { value, end } = this.valueAt(key === undefined ? at : at + 2)
      args.push({ key, value })
      if (!this.#is(end, ',')) break
      at = end
    }
    return args
  }

  /** Reads strings and variables that `+` joins. */
  valueAt(first: number): { readonly value: string; readonly end: number } {
    let value = ''
    for (let at = first; ; at++) {
      this.taken.add(at)
      const token = this.all[at]
      const key = this.all[at + 2]
      const isGetter = key?.kind === 'string' && GETTER.test(token?.text ?? '')
      const name = isGetter ? key.text : token?.text.replace(CONVERSION, '')
      if (token?.kind === 'string') value += token.text
      else value += token?.kind === 'word' ? `\${${name}}` : UNKNOWN
      at = (this.#ends.get(at) ?? at) + 1
      while (this.#is(at, '(.') && this.all[at]?.startsLine === false) {
        at = this.#is(at, '.') ? at + 2 : (this.#ends.get(at) ?? at) + 1
      }
      if (!this.#is(at, '+')) return { value, end: at }
    }
  }

  #is(at: number, symbols: string): boolean {
    const token = this.all[at]
    return token?.kind === 'symbol' && symbols.includes(token.text)
  }
}
