import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Plugin } from 'esbuild'

const NAMED = /^(?:import|export)(?: type)? \{([^}]*)\} from '([^']+)'$/gm
const RE_EXPORTS_AND_COMMENTS = /^export [^=(;]*? from '[^']+'$|\/\*.*?\*\/|\/\/[^\n]*/gms

/**
 * An esbuild plugin that gives each importer of an `index.ts` a copy with only the names that it
 * imports. Code splitting would otherwise have it load everything that the index exports to others.
 */
export const narrowIndexes: Plugin = {
  name: 'narrow-indexes',
  setup(build) {
    build.onResolve({ filter: /^\..*\/index\.ts$/ }, async (imported) => {
      if (imported.kind !== 'import-statement') return undefined
      const path = join(imported.resolveDir, imported.path)
      const index = await readFile(path, 'utf8')
      // Copies of an index with code of its own would each have their own classes and state.
      if (index.replace(RE_EXPORTS_AND_COMMENTS, '').trim() !== '') return undefined
      const importer: string = imported.pluginData ?? (await readFile(imported.importer, 'utf8'))
      const names = namesFrom(importer, imported.path)
      if (names === undefined) return undefined
      return { path, suffix: `?${names.join()}`, pluginData: withOnly(names, index) }
    })
    build.onLoad({ filter: /[\\/]index\.ts$/ }, ({ path, pluginData: contents }) => {
      if (contents === undefined) return undefined
      return { contents, loader: 'ts', resolveDir: dirname(path), pluginData: contents }
    })
  },
}

/** Returns the values that `source` takes from a module, or undefined if it may take all. */
function namesFrom(source: string, specifier: string): string[] | undefined {
  const statements = [...source.matchAll(NAMED)].filter(([, , from]) => from === specifier)
  if (statements.length < source.split(`'${specifier}'`).length - 1) return undefined
  return statements.flatMap(([, list = '']) => itemsOf(list).map(([name = '']) => name)).sort()
}

function withOnly(names: readonly string[], index: string): string {
  return index.replace(NAMED, (statement, list: string, from: string) => {
    if (statement.startsWith('export type')) return ''
    const kept = itemsOf(list).filter((words) => names.includes(words.at(-1) ?? ''))
    const items = kept.map((words) => words.join(' '))
    return items.length === 0 ? '' : `export { ${items.join(', ')} } from '${from}'`
  })
}

/** Splits a list such as `a, b as c, type D` into the words of each value. */
function itemsOf(list: string): string[][] {
  const items = list.split(',').map((item) => item.trim().split(/\s+/))
  return items.filter(([first]) => first !== '' && first !== 'type')
}
