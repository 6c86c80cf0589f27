import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseListing } from '../../../src/maven/proxy/directory-listing.ts'
import { listingsOf } from '../../support/fixture/central-listings.ts'

test.each([
  ['nginx', '<a href="../">../</a>\n<a href="gson-parent/">gson-pa..&gt;</a>'],
  [
    'Apache',
    '<A HREF="?C=N;O=D">Name</A><A HREF="/com/">Parent</A><A HREF="gson-parent/"> gson-parent/</A>',
  ],
  ['Python', '<li><a href=".meta/">.meta/</a></li><li><a href="gson%2Dparent/">gson-parent/</a>'],
  ['Caddy', "<a class=dir href='./gson-parent/'>gson-parent</a>"],
])('reads a listing in the style of %s', (_, page) => {
  expect(parseListing(page)).toEqual(['gson-parent/'])
})

test("reads all names from Central's format", async () => {
  const name = fc.stringMatching(/^[a-z][\w.+-]{0,70}\/?$/)
  await fc.assert(
    fc.property(fc.uniqueArray(name, { minLength: 1 }), (names) => {
      expect(parseListing(listingsOf(names).get(''))).toEqual(names.toSorted())
    }),
  )
})

test.each(['<a ', '<a href=', '<a href="a" ', 'href=a'])(
  'megabytes of "%s" list nothing',
  (piece) => {
    expect(parseListing(`<a ${piece.repeat(300_000)}>`)).toEqual([])
  },
)
