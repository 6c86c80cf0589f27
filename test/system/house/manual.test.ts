/** The form of all Markdown, and whether what it points to exists. */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { readSources } from './source.ts'

const ROOT = join(import.meta.dirname, '../../..')

const read = (path: string) => readFileSync(join(ROOT, path), 'utf8')
const withoutCode = (text: string) => text.replace(/^ *```.*?^ *```/gms, '')

const patterns = ['*.md', 'docs/**/*.md', '{src,examples}/*/README.md', '{src,lib}/**/DECISIONS.md']
const PAGES = globSync(patterns, { cwd: ROOT }).map((path) => ({ path, text: read(path) }))
const WRITTEN = PAGES.filter(({ path }) => dirname(path) !== 'docs/reference')

/** Whether the file exists, and has the heading that follows `#`, as GitHub names it. */
function leadsSomewhere(target: string): boolean {
  const [path, anchor] = target.split('#')
  if (!existsSync(join(ROOT, path))) return false
  if (anchor === undefined) return true
  const headings = withoutCode(read(path)).match(/^#+ .*/gm) ?? []
  const nameOf = (heading: string) =>
    heading
      .replace(/^#+ |[^\w -]/g, '')
      .toLowerCase()
      .replaceAll(' ', '-')
  return headings.map(nameOf).includes(anchor)
}

test('every link of the manual leads somewhere', () => {
  const links = PAGES.flatMap(({ path, text }) =>
    [...withoutCode(text).matchAll(/\]\((?!https?:)([^)]+)\)/g)].map(([, link]) => ({
      path,
      target: link.startsWith('#') ? path + link : join(dirname(path), link),
    })),
  )
  expect(links.length).toBeGreaterThan(100)
  expect(links.filter(({ target }) => !leadsSomewhere(target))).toEqual([])
})

test('every page that a message, a comment or an alert names exists', () => {
  const others = globSync('{deploy,lib/slice}/**/*.{yaml,json,txt,service,ts,js}', { cwd: ROOT })
  const texts = [...readSources('src').map(({ text }) => text), ...others.map(read)]
  const named = texts.flatMap((text) => text.match(/\bdocs\/[\w/-]+\.md(?:#[\w-]+)?/g) ?? [])
  expect(named.length).toBeGreaterThan(5)
  expect(named.filter((target) => !leadsSomewhere(target))).toEqual([])
})

test('the index leads to every page', () => {
  const index = read('docs/README.md')
  const pages = PAGES.map(({ path }) => path).filter((path) => /^docs\/(?!README)/.test(path))
  expect(pages.filter((path) => !index.includes(`(${path.slice('docs/'.length)})`))).toEqual([])
})

test('the maps of the code name only files and classes that exist', () => {
  const sources = readSources('src', 'test', 'scripts', 'lib/slice')
  const words = new Set(sources.flatMap(({ text }) => text.match(/\b[A-Z]\w+/g) ?? []))
  const maps = WRITTEN.filter(({ path }) => /^(src\/|ARCHITECTURE|docs\/decisions)/.test(path))
  const unknown = maps.flatMap(({ path, text }) => {
    const files = text.match(/(?<=`)[\w/.-]+\.tsx?(?=`)/g) ?? []
    const classes = path.startsWith('docs/')
      ? []
      : (text.match(/(?<=`)[A-Z][a-z]\w+(?=[`.])/g) ?? [])
    return [
      ...files.filter((file) => !sources.some((it) => `/${it.path}`.endsWith(`/${file}`))),
      ...classes.filter((name) => !words.has(name)),
    ].map((name) => `${path}: ${name}`)
  })
  expect(unknown).toEqual([])
})

test('sentences stand in lines of 100 characters, and every column has a heading', () => {
  const faults = WRITTEN.flatMap(({ path, text }) => {
    const lines = withoutCode(text).split('\n')
    const isHead = (at: number) => /^\|[-| :]+\|$/.test(lines[at + 1] ?? '')
    return lines
      .filter((line, at) =>
        line.startsWith('|') ? isHead(at) && /\| *\|/.test(line) : line.length > 100,
      )
      .map((line) => `${path}: ${line}`)
  })
  expect(faults).toEqual([])
})
