/** A bundle of its own, so that no other page loads the libraries for highlighting and diffs. */
import '../shared-chunk.ts'

export { ComparePage } from './compare/compare-page.tsx'
export { ClassPage } from './sources/class-page.tsx'
export { EntryPage } from './sources/entry-page.tsx'
export { SourcesPage } from './sources/sources-page.tsx'
