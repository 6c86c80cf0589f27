/** Maps the licence name and URL in a POM to an SPDX expression. */

/** Patterns for licence names after `normalizeName`: lowercase, with spaces for punctuation. */
const BY_NAME: readonly (readonly [RegExp, string])[] = [
  [/^(?:apache|asl|asf|al) ?(?:public )?2(?: 0)?$/, 'Apache-2.0'],
  [/^apache 1 1$/, 'Apache-1.1'],
  [/^mit(?: x11)?$|^expat$/, 'MIT'],
  [/^mit (?:0|no attribution)$/, 'MIT-0'],
  [
    /^(?:bsd 3(?: clause)?|3 clause bsd|(?:new|revised|modified) bsd|bsd new)(?: new(?: or revised)?)?$/,
    'BSD-3-Clause',
  ],
  [/^(?:eclipse distribution|edl)(?: 1 0)?$|^go$/, 'BSD-3-Clause'],
  [/^(?:bsd 2(?: clause)?|2 clause bsd|simplified bsd)(?: simplified)?$/, 'BSD-2-Clause'],
  [/^0bsd$|^bsd zero clause$/, '0BSD'],
  [/^(?:eclipse public|epl) ?1(?: 0)?$/, 'EPL-1.0'],
  [/^(?:eclipse public|epl) ?2(?: 0)?$/, 'EPL-2.0'],
  [/^(?:common public|cpl) 1 0$/, 'CPL-1.0'],
  [/^(?:mozilla public|mpl) 1 1$/, 'MPL-1.1'],
  [/^(?:mozilla public|mpl) ?2(?: 0)?$/, 'MPL-2.0'],
  [/^(?:common development and distribution|cddl) 1 0$/, 'CDDL-1.0'],
  [/^(?:common development and distribution|cddl) 1 1$/, 'CDDL-1.1'],
  [
    /^(?:gnu )?(?:general public|gpl) ?2(?: 0)? (?:gpl2 )?(?:w|with) (?:gnu )?(?:cpe|classpath exception(?: 2 0)?)$/,
    'GPL-2.0-only WITH Classpath-exception-2.0',
  ],
  [
    /^(?:cc0|creative commons zero|public domain per creative commons cc0)(?: 1 0)?(?: universal)?$/,
    'CC0-1.0',
  ],
  [/^(?:universal permissive|upl)(?: 1 0)?$/, 'UPL-1.0'],
  [/^bouncy castle$/, 'MIT'],
  [/^isc$/, 'ISC'],
  [/^postgresql$/, 'PostgreSQL'],
  [/^unlicense$/, 'Unlicense'],
  [/^json$/, 'JSON'],
  [/^unicode 3 0$/, 'Unicode-3.0'],
  [/^(?:sspl|server side public) 1(?: 0)?$/, 'SSPL-1.0'],
  [/^(?:busl|business source) 1 1$/, 'BUSL-1.1'],
  [/^elastic 2 0$/, 'Elastic-2.0'],
]

/** A normalized GNU licence name. The variant is a word (`lesser`) or a letter (`lgpl`). */
const GNU_NAME =
  /^(?:gnu )?(?:(lesser|library|affero) )?(?:general public|([al]?)gpl) ?(\d)(?: (\d))?(?: only)?( or (?:any )?(?:later|greater))?$/
const EXISTING_GNU_IDS = /^(?:GPL-[23]\.0|LGPL-(?:2\.[01]|3\.0)|AGPL-3\.0)$/

/** URLs that identify one licence, unlike `gnu.org/licenses/lgpl.html`, which shows the latest. */
const BY_URL: readonly (readonly [RegExp, string])[] = [
  [/apache\.org\/licenses\/license-2\.0|opensource\.org\/licenses?\/apache-?2/, 'Apache-2.0'],
  [/opensource\.org\/licenses?\/mit(?:-license\.\w+|\.\w+|\/)?$/, 'MIT'],
  [
    /opensource\.org\/licenses?\/bsd-3-clause|eclipse\.org\/org\/documents\/edl-v10/,
    'BSD-3-Clause',
  ],
  [/opensource\.org\/licenses?\/bsd-2-clause/, 'BSD-2-Clause'],
  [/eclipse\.org\/(?:legal|org\/documents)\/epl-v10/, 'EPL-1.0'],
  [/eclipse\.org\/(?:legal|org\/documents)\/epl-(?:v20|2\.0)/, 'EPL-2.0'],
  [/mozilla\.org\/(?:[\w-]+\/)?mpl\/2\.0/, 'MPL-2.0'],
  [/gnu\.org\/licenses\/(?:old-licenses\/)?lgpl-2\.1/, 'LGPL-2.1-only'],
  [/gnu\.org\/licenses\/lgpl-3\.0/, 'LGPL-3.0-only'],
  [/creativecommons\.org\/publicdomain\/zero\/1\.0/, 'CC0-1.0'],
]

/**
 * Returns the SPDX expression, or undefined for an unknown or ambiguous name like "BSD License".
 */
export function spdxOf(name = '', url = ''): string | undefined {
  const words = normalizeName(name)
  const byName = lookUp(BY_NAME, words) ?? parseGnuLicence(words)
  if (byName !== undefined) return byName
  // A name with additions, such as "Apache 2.0 with Commons Clause", is a different licence from
  // the one at its URL.
  const hasAdditions = /\b(?:with|and|or|plus)\b|\+/i.test(name)
  if (hasAdditions) return undefined
  return lookUp(BY_URL, (url || name).toLowerCase().trim())
}

function lookUp(table: typeof BY_NAME, text: string): string | undefined {
  const [, expression] = table.find(([pattern]) => pattern.test(text)) ?? []
  return expression
}

/** Limit on the part of a name that is matched. It bounds the work of the patterns. */
const NAME_LENGTH_MAX = 200

/**
 * Reduces a licence name to its distinguishing words: `The Apache Software License, Version 2.0`
 * becomes `apache 2 0`. It also drops an abbreviation in parentheses, and expands `2+` to
 * `2 or later`.
 */
function normalizeName(name: string): string {
  return name
    .slice(0, NAME_LENGTH_MAX)
    .toLowerCase()
    .replace(/\((?:[a-z]{3,4}|[a-z\d .-]*licen[sc]e)\)/g, ' ')
    .replace(/(\d)\+$/, '$1 or later')
    .replace(/v\.?(?=\d)/g, ' ')
    .replace(/[^a-z\d+]+/g, ' ')
    .replace(/\b(?:the|software|licen[sc]e|version|v)\b/g, '')
    .replace(/ +/g, ' ')
    .trim()
}

function parseGnuLicence(words: string): string | undefined {
  const [, variantWord, variantLetter, major, minor = '0', orLater] = GNU_NAME.exec(words) ?? []
  let prefix = variantLetter ?? ''
  if (variantWord !== undefined) prefix = variantWord === 'affero' ? 'a' : 'l'
  const id = `${prefix.toUpperCase()}GPL-${major}.${minor}`
  return EXISTING_GNU_IDS.test(id) ? `${id}-${orLater ? 'or-later' : 'only'}` : undefined
}
