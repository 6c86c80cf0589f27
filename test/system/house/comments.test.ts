import { expect, test } from 'vitest'
import { readSources, type SourceFile } from './source.ts'

/**
 * Phrases to avoid, each with its replacement from the wording table in CONTRIBUTING.md. Words that
 * also have a technical meaning, such as "end" and "fault", are left to review.
 */
const REPLACEMENTS = {
  'at once': 'immediately, or concurrently',
  'for good': 'permanently',
  anew: 'again',
  'closed (site|network)s?': 'air-gapped',
  'mend(s|ed|ing)?': 'fix',
  '(go|goes|going|went|gone) on': 'continue',
  'under way': 'in progress',
  lacks: 'is missing',
}

/** A block comment that starts a line, or consecutive line comments. */
const COMMENT = /^[ {]*\/\*[\s\S]*?\*\/|(?<=^| )\/\/.*(\n *\/\/.*)*/gm

/** Returns a comment's words on one line, without the code that it quotes. */
function proseOf(comment: string): string {
  return comment.replaceAll(/\s*\n\s*(\*|\/\/)?\s*/g, ' ').replaceAll(/`[^`]*`/g, '`code`')
}

function wordingViolations({ path, text }: SourceFile): string[] {
  return [...text.matchAll(COMMENT)].flatMap((comment) => {
    const prose = proseOf(comment[0])
    return Object.entries(REPLACEMENTS).flatMap(([pattern, replacement]) => {
      const phrase = new RegExp(`\\b${pattern}\\b`, 'i').exec(prose)?.[0]
      if (phrase === undefined) return []
      const line = text.slice(0, comment.index).split('\n').length
      return [`${path}:${line} says "${phrase}": write ${replacement}`]
    })
  })
}

test('the comments in src follow the wording table', () => {
  expect(readSources('src').flatMap(wordingViolations)).toEqual([])
})

test.each([
  ['// Stops at once.', 'a.ts:1 says "at once": write immediately, or concurrently'],
  ['run()\nstop() // For good.', 'a.ts:2 says "For good": write permanently'],
  ['/**\n * The upload goes\n * on.\n */', 'a.ts:1 says "goes on": write continue'],
  ['  // A deploy is under\n  // way.', 'a.ts:1 says "under way": write in progress'],
  ['  {/* Mends the list. */}', 'a.ts:1 says "Mends": write fix'],
])('reports the comment %j', (text, violation) => {
  expect(wordingViolations({ path: 'a.ts', text })).toEqual([violation])
})

test.each([
  '// Recommends a format once, and amends it.',
  '/** `lacks-files` counts as in progress. */',
  "const url = 'http://example.com/anew'",
  "const glob = 'org/*'\nconst lacks = 1\n/** A flag. */",
])('accepts %j', (text) => {
  expect(wordingViolations({ path: 'a.ts', text })).toEqual([])
})
