import MiniSearch from 'minisearch'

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
const SECONDARY_PAGE = /^(reference-|decisions|performance)/

/** Indexes the sections and returns a search function. Each result's `text` is an excerpt. */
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
  const matchIndex = text.toLowerCase().indexOf(term)
  const start = text.lastIndexOf(' ', matchIndex - EXCERPT.lengthBeforeMatch) + 1
  const end = text.indexOf(' ', start + EXCERPT.length)
  const prefix = start > 0 ? '… ' : ''
  if (end < 0) return prefix + text.slice(start)
  return `${prefix}${text.slice(start, end)} …`
}
