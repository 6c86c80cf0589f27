/** esbuild plugins that keep a command of the client from loading what it does not use. */
import { realpathSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { isBuiltin } from 'node:module'
import { join, relative } from 'node:path'
import type { Plugin, PluginBuild } from 'esbuild'

/** Returns the folder `src` as esbuild names it, without symbolic links. */
export function sourceOf({ initialOptions }: PluginBuild): string {
  return realpathSync(join(initialOptions.absWorkingDir ?? '', 'src'))
}

/** What nearly every command needs. */
const CORE = ['./cli/program.ts', './client/server.ts', './client/api.ts']

/**
 * Makes each module that is loaded on demand import all of `CORE`. esbuild groups files by their
 * importers, and would otherwise split the core into a hundred chunks, which take long to link.
 */
export const undividedCore: Plugin = {
  name: 'undivided-core',
  setup(build) {
    const source = sourceOf(build)
    build.onResolve({ filter: /^\..*\.ts$/ }, ({ kind, path, resolveDir }) => {
      if (kind !== 'dynamic-import') return undefined
      // The names of the chunks must not depend on the checkout's directory.
      const fromSource = relative(source, join(resolveDir, path)).replaceAll('\\', '/')
      return { path: `./${fromSource}`, namespace: 'with-core' }
    })
    build.onLoad({ filter: /./, namespace: 'with-core' }, ({ path }) => ({
      contents: [...CORE.map((core) => `import '${core}'`), `export * from '${path}'`].join('\n'),
      resolveDir: source,
    }))
  },
}

/** Each of these takes milliseconds to load. */
const LARGE_BUILT_IN =
  /^node:(?:child_process|crypto|dns|fs\/promises|http2|https|os|readline|tls|zlib)$/

/**
 * Reads only the used members of Node's modules, and loads a large module only when one of its
 * members is first read. An `import` runs all getters of a module, which load further modules.
 */
export const lazyBuiltIns: Plugin = {
  name: 'lazy-built-ins',
  setup(build) {
    build.onResolve({ filter: /^[\w:/]+$/ }, ({ kind, path }) => {
      if (kind !== 'import-statement' || !isBuiltin(path)) return undefined
      return { path: path.replace(/^(?:node:)?/, 'node:'), namespace: 'lazy' }
    })
    build.onLoad({ filter: /./, namespace: 'lazy' }, ({ path }) => {
      const load = `process.getBuiltinModule('${path}')`
      const names = Object.keys(process.getBuiltinModule(path) ?? {})
      if (LARGE_BUILT_IN.test(path)) {
        const getters = names.map((name) => `get ${name}() { return ${load}.${name} }`)
        return { contents: `module.exports = { ${getters.join(', ')} }` }
      }
      const members = names.map(
        (name) => `export const ${name} = /* @__PURE__ */ memberOf('${name}')`,
      )
      const head = [
        `const memberOf = (name) => ${load}[name]`,
        `export default /* @__PURE__ */ ${load}`,
      ]
      return { contents: [...head, ...members].join('\n') }
    })
  },
}

/** Replacements in `got` and its dependencies, by file. The result behaves the same for us. */
const EDITS: Readonly<Record<string, readonly (readonly [RegExp, string])[]>> = {
  // These formatters load locale data, which only an error message needs.
  '@sindresorhus/is/distribution/index.js': [
    [/new Intl\.ListFormat\(.*\)/g, '{ format: (list) => $&.format(list) }'],
  ],
  // We never set the options `http2` and `cache`.
  'got/dist/source/core/options.js': [
    [/^import http2Client .*/m, 'const http2Client = {}'],
    [
      /^import \{ checkServerIdentity \} from 'node:tls';/m,
      "import tls from 'node:tls'; const checkServerIdentity = (...args) => tls.checkServerIdentity(...args)",
    ],
  ],
  'got/dist/source/core/index.js': [
    [/^import CacheableRequest.*/m, 'class CacheableCacheError {}'],
  ],
  // Nothing subscribes to the events that carry this id.
  'got/dist/source/core/diagnostics-channel.js': [[/randomUUID\(\)/, 'String(Math.random())']],
  // Node 26 always has Zstandard.
  'got/dist/source/core/utils/decompress-response.js': [
    [/typeof zlib\.createZstdDecompress === 'function'/, 'true'],
  ],
  'decompress-response/index.js': [[/typeof zlib\.createZstdDecompress === 'function'/, 'true']],
}

/** Keeps `got` from loading HTTP/2, TLS, crypto, zlib and locale data before a request needs them. */
export const lazyGot: Plugin = {
  name: 'lazy-got',
  setup(build) {
    build.onLoad(
      { filter: /[\\/](?:got|is|decompress-response)[\\/].*\.js$/ },
      async ({ path }) => {
        const edits = EDITS[path.replaceAll('\\', '/').split('node_modules/').at(-1) ?? '']
        if (edits === undefined) return undefined
        const source = await readFile(path, 'utf8')
        const outdated = edits.find(([pattern]) => source.search(pattern) < 0)
        if (outdated !== undefined) throw new Error(`${path} no longer matches ${outdated[0]}`)
        return {
          contents: edits.reduce((text, [pattern, next]) => text.replace(pattern, next), source),
        }
      },
    )
  },
}
