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

const TOKEN = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[\w.]+|[=!][=~^$]|&&|\|\||\S/g

/**
 * Returns the directories in which the expression selects every file. The result may cover less
 * than the expression, but never more.
 */
export function matchOfSelector(expression: string): PathMatch {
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
      isValid &&= accept(')')
      return match
    }
    const [field = '', operator = '', text = ''] = tokens.splice(0, 3)
    isValid &&= /^[=!]/.test(operator) && /^["']/.test(text)
    return matchOfComparison(`${field} ${operator}`, text.slice(1, -1).replaceAll('\\\\', '\\'))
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
