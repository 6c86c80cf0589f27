import { readdirSync, readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { indexSections } from '../../src/console/manual/search-index.ts'

const DIRECTORY = new URL('../../dist/manual/', import.meta.url)
const FILES = new Map(
  readdirSync(DIRECTORY)
    .filter((name) => name.endsWith('.gz'))
    .map((name) => [name.slice(0, -3), `${gunzipSync(readFileSync(new URL(name, DIRECTORY)))}`]),
)

test('every link and image of the built manual has a target', () => {
  const pages = [...FILES].filter(([name]) => name.endsWith('.html'))
  const links = pages.flatMap(([name, html]) =>
    [...html.matchAll(/(?:href|src)="(?!https?:|data:|\.\.\/")([^"#]*)(?:#([^"]*))?"/g)].map(
      ([, file, anchor]) => [file || name, anchor ? `id="${anchor}"` : ''],
    ),
  )
  expect(links.length).toBeGreaterThan(500)
  expect(links.filter(([file, anchor]) => !FILES.get(file)?.includes(anchor))).toEqual([])
})

const search = indexSections(JSON.parse(FILES.get('sections.json')))

test.each([
  ['forgot admin password', /operate-(access|troubleshooting)/],
  ['how do I delete old snapshots', /clean-up/],
  ['why does my build get 401', /troubleshooting|clients/],
  ['enable https', /operate-install|three-nodes/],
  ['upload a third-party jar', /repository-(console|repositories)/],
  ['kuberntes', /kubernetes/],
  ['troublesh', /troubleshooting/],
])('one of the first two results answers "%s"', (question, page) => {
  const hrefs = search(question).map(({ href }) => href)
  expect(hrefs.slice(0, 2)).toContainEqual(expect.stringMatching(page))
})

test.each([
  ['permissions', 'operate-access.html'],
  ['how to take a backup', 'operate-backup.html'],
  ['retention', 'repository-clean-up.html'],
  ['HTTP proxy', 'operate-proxies-and-cas.html'],
])('a search for "%s" finds %s first', (query, page) => {
  expect(search(query)[0].href).toContain(page)
})
