/** Parses Nexus content selector expressions (CSEL). */
import {
  anyOf,
  bothOf,
  matchOfPath,
  matchOfPrefix,
  matchOfRegex,
  type PathMatch,
  ROOT,
  UNKNOWN,
} from './path-patterns.ts'

/** Matches a quoted string, a word, an operator, or any other single character. */
const TOKEN = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[\w.]+|[=!][=~^$]|&&|\|\||\S/g

/**
 * Returns the directories in which the expression selects every file. The result may cover less
 * than the expression, but never more.
 */
export function parseSelector(expression: string): PathMatch {
  const tokens = [...(expression.match(TOKEN) ?? [])]
  let isValid = true
  /** Consumes the next token if it is one of `words`, and reports whether it did. */
  const accept = (...words: string[]) => {
    if (!words.includes(tokens[0] ?? '')) return false
    tokens.shift()
    return true
  }

  function disjunction(): PathMatch {
    const matches = [conjunction()]
    while (accept('or', '||')) matches.push(conjunction())
    return anyOf(matches)
  }

  function conjunction(): PathMatch {
    let match = operand()
    while (accept('and', '&&')) match = bothOf(match, operand())
    return match
  }

  function operand(): PathMatch {
    if (accept('(')) {
      const match = disjunction()
      if (!accept(')')) isValid = false
      return match
    }
    const [field = '', operator = '', literal = ''] = tokens.splice(0, 3)
    const isComparison = /^[=!]/.test(operator) && /^["']/.test(literal)
    if (!isComparison) isValid = false
    const unquoted = literal.slice(1, -1).replaceAll('\\\\', '\\')
    return matchOfComparison(`${field} ${operator}`, unquoted)
  }

  const match = disjunction()
  return isValid && tokens.length === 0 ? match : UNKNOWN
}

function matchOfComparison(comparison: string, text: string): PathMatch {
  const allOrNothing = (isAll: boolean): PathMatch => {
    return { directories: isAll ? [ROOT] : [], fit: 'exact' }
  }
  switch (comparison) {
    case 'format ==':
      return allOrNothing(text === 'maven2')
    case 'format !=':
      return allOrNothing(text !== 'maven2')
    case 'path ==':
      return matchOfPath(text)
    case 'path =^':
      return matchOfPrefix(text)
    case 'path =~':
      return matchOfRegex(text)
    default:
      return UNKNOWN
  }
}
