import MiniSearch from 'minisearch'

/** The text from one heading of the manual to the next. */
export type Section = {
  readonly href: string
  readonly page: string
  readonly heading: string
  text: string
}

/** Readers refine their query instead of scrolling further. */
const RESULTS_MAX = 20

/** About two lines of a result. */
const EXCERPT = { length: 170, lengthBeforeMatch: 50 }

/** These pages repeat the words of the guides, which should rank first. */
const SECONDARY_PAGE = /^(reference-|decisions|performance)/

/** Returns a search whose results have an excerpt as their text. */
export function indexSections(sections: readonly Section[]): (query: string) => Section[] {
  const index = new MiniSearch<Section>({
    idField: 'href',
    fields: ['page', 'heading', 'text'],
    storeFields: ['page', 'heading', 'text'],
    tokenize: (text) => text.split(/[^\p{L}\p{N}]+/u),
    processTerm: toSingular,
    searchOptions: {
      prefix: true,
      combineWith: 'AND',
      boost: { page: 2, heading: 3 },
      boostDocument: (href) => (SECONDARY_PAGE.test(href) ? 0.4 : 1),
    },
  })
  index.addAll(sections)
  return (query) =>
    index
      .search(query)
      .slice(0, RESULTS_MAX)
      .map(({ id, page, heading, text, terms }) => {
        return { href: id, page, heading, text: excerpt(text, terms[0] ?? '') }
      })
}

function toSingular(word: string): string {
  return word
    .toLowerCase()
    .replace(/ies$/, 'y')
    .replace(/(?<=.[^s])s$/, '')
}

function excerpt(text: string, term: string): string {
  const start =
    text.lastIndexOf(' ', text.toLowerCase().indexOf(term) - EXCERPT.lengthBeforeMatch) + 1
  const end = text.indexOf(' ', start + EXCERPT.length)
  return (start > 0 ? '… ' : '') + (end < 0 ? text.slice(start) : `${text.slice(start, end)} …`)
}
