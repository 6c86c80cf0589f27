import MiniSearch, { type Query } from 'minisearch'
import { splitWords, synonymsOf, termOf } from './search-terms.ts'

/** A section of the manual: the text from one heading to the next. */
export type Section = {
  readonly href: string
  readonly page: string
  readonly heading: string
  text: string
}

/** Maximum number of results. Readers refine their query instead of scrolling further. */
const RESULTS_MAX = 20

/** Excerpt size in characters. It fills about two lines. */
const EXCERPT = { length: 170, lengthBeforeMatch: 50 }

/** Pages that rank lower. They repeat the words of the guides, which should come first. */
const SECONDARY_PAGE = /^(reference-|comparison|decisions|glossary|performance)/
const SECONDARY_WEIGHT = 0.4

/** Weight of a synonym, compared with the reader's own word. */
const SYNONYM_WEIGHT = 0.6

/** Minimum length of an unknown word for fuzzy matching, which tolerates one typo. */
const FUZZY_LENGTH_MIN = 5

/**
 * Indexes the sections and returns a search function. A section need not contain every word of a
 * question, but ranks higher with each. Each result's `text` is an excerpt.
 */
export function indexSections(sections: readonly Section[]): (query: string) => Section[] {
  const index = new MiniSearch<Section>({
    idField: 'href',
    fields: ['page', 'heading', 'text'],
    storeFields: ['page', 'heading', 'text'],
    tokenize: splitWords,
    processTerm: termOf,
    searchOptions: {
      // Query terms are already stemmed by `queriesFor`, and must not be stemmed twice.
      processTerm: (term) => term,
      boost: { page: 2, heading: 3 },
      boostDocument: (href) => (SECONDARY_PAGE.test(href) ? SECONDARY_WEIGHT : 1),
    },
  })
  index.addAll(sections)
  return (query) => {
    const queries = splitWords(query).flatMap((word) => queriesFor(index, word))
    const results = index.search({ combineWith: 'OR', queries }).slice(0, RESULTS_MAX)
    return results.map(({ id, page, heading, text, terms }) => {
      return { href: id, page, heading, text: excerpt(text, terms[0] ?? '') }
    })
  }
}

/**
 * Builds the queries for a word and its synonyms. A word that is not in the index may be incomplete
 * or misspelled, so it gets prefix and fuzzy matching.
 */
function queriesFor(index: MiniSearch<Section>, word: string): Query[] {
  const term = termOf(word)
  if (!term) return []
  const synonyms: Query = { queries: synonymsOf(term), boostTerm: () => SYNONYM_WEIGHT }
  if (index.search(term).length > 0) return [term, synonyms]
  const fuzzy = term.length >= FUZZY_LENGTH_MIN ? 1 : false
  return [{ queries: [term], prefix: true, fuzzy }, synonyms]
}

function excerpt(text: string, term: string): string {
  const matchIndex = text.toLowerCase().indexOf(term)
  const start = text.lastIndexOf(' ', matchIndex - EXCERPT.lengthBeforeMatch) + 1
  const end = text.indexOf(' ', start + EXCERPT.length)
  const prefix = start > 0 ? '… ' : ''
  if (end < 0) return prefix + text.slice(start)
  return `${prefix}${text.slice(start, end)} …`
}
