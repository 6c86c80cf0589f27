import { expect, test } from 'vitest'
import { readSources } from './source.ts'

/** The files whose caches take a few megabytes at most, or live only as long as a small job. */
const FIXED_LIMITS = [
  'advisories/contents/stored-libraries.ts',
  'advisories/findings/finding-summaries.ts',
  'advisories/osv/advisory-set.ts',
  'bundles/site-store.ts',
  'compare/classes/hierarchy.ts',
  'compare/dependents/class-paths.ts',
  'compare/linking/class-reader.ts',
  'compare/linking/path-linker.ts',
  'compare/sources/own-classes.ts',
  'dependencies/resolver.ts',
  'lifecycle/cleanup/rule-check.ts',
  'model/layout.ts',
  'model/path.ts',
  'proxy/central-listings.ts',
  'proxy/upstream-probe.ts',
  'proxy/upstream.ts',
  'search/archetypes.ts',
  'search/checksum-postings.ts',
  'search/nexus-components.ts',
]

test("the repository's caches take their limits from the heap's budget", () => {
  const fixed = readSources('src/maven')
    .filter(({ text }) => /\b(boundedMap|memoize|new ViewCache)[<(]/.test(text))
    .filter(({ text }) => !text.includes('budgeted('))
    .map(({ path }) => path.replace('src/maven/', ''))
  expect(fixed.sort()).toEqual(FIXED_LIMITS)
})
