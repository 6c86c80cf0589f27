/** Bundles the web console for browsers. `src/node/ui/console.ts` serves the result. */

import { readFile } from 'node:fs/promises'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { brotliCompressSync, constants, gzipSync } from 'node:zlib'
import { build, type Metafile, type Plugin } from 'esbuild'
import type { ConsoleManifest } from '../src/node/ui/console.ts'

export const BROWSERS = ['chrome120', 'firefox121', 'safari17.4']

const SCRIPT = 'src/console/main.tsx'
const STYLE = 'src/console/style.css'

/** `tldts` does not declare that it has no side effects, so its 100 KB would stay although unused. */
const withoutUnusedSuffixList: Plugin = {
  name: 'without-unused-suffix-list',
  setup({ onResolve }) {
    const path = fileURLToPath(import.meta.resolve('tldts'))
    onResolve({ filter: /^tldts$/ }, () => ({ path, sideEffects: false }))
  },
}

/** Imports the functions that JSX calls. esbuild's `inject` would add code to every module. */
const withJsxImports: Plugin = {
  name: 'with-jsx-imports',
  setup({ onLoad }) {
    onLoad({ filter: /\.tsx$/ }, async ({ path }) => ({
      contents: `${await readFile(path, 'utf8')}\nimport { h as jsx, Fragment as JsxFragment } from 'preact'`,
      loader: 'tsx',
    }))
  },
}

/**
 * Returns the console's files and the paths of the bundled sources. The manifest is last, so that
 * it is written after the files that it lists. A development build is quick, and has source maps.
 */
export async function buildConsole(root: string, { entry = SCRIPT, isDevelopment = false } = {}) {
  const { outputFiles, metafile } = await build({
    entryPoints: [entry, STYLE],
    absWorkingDir: root,
    outdir: root,
    entryNames: '[name]-[hash]',
    bundle: true,
    splitting: true,
    minify: !isDevelopment,
    sourcemap: isDevelopment && 'inline',
    write: false,
    metafile: true,
    format: 'esm',
    charset: 'utf8',
    target: BROWSERS,
    alias: {
      // Browsers have their own tables of encodings.
      '@exodus/bytes/encoding-lite.js': '@exodus/bytes/encoding-browser.js',
      // The package is CommonJS, so its unused writer would be bundled too.
      'dot-properties': 'dot-properties/lib/parse.js',
    },
    plugins: [withoutUnusedSuffixList, withJsxImports],
    // Calls of `h` are shorter than those of the automatic runtime, which tsconfig.json selects.
    tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
    jsxFactory: 'jsx',
    jsxFragment: 'JsxFragment',
  })
  const brotli = isDevelopment ? { params: { [constants.BROTLI_PARAM_QUALITY]: 0 } } : {}
  const gzip = { level: isDevelopment ? 1 : 9 }
  const assets = outputFiles.flatMap(({ path, contents }) => [
    { name: `${basename(path)}.br`, contents: brotliCompressSync(contents, brotli) },
    // Browsers accept Brotli only over HTTPS and from localhost.
    { name: `${basename(path)}.gz`, contents: gzipSync(contents, gzip) },
  ])
  const contents = Buffer.from(JSON.stringify(manifestOf(metafile, entry)))
  return {
    files: [...assets, { name: 'manifest.json', contents }],
    inputs: Object.keys(metafile.inputs),
  }
}

function manifestOf({ outputs }: Metafile, scriptEntry: string): ConsoleManifest {
  const outputOf = (entry: string) => {
    // Match by suffix, because esbuild reports the real path, which differs if `src` is a symlink.
    const name = Object.keys(outputs).find((each) => outputs[each]?.entryPoint?.endsWith(entry))
    if (name === undefined) throw new Error(`${entry} gave no output`)
    return name
  }
  const script = outputOf(scriptEntry)
  const imports = outputs[script]?.imports ?? []
  const modules = imports.filter(({ kind }) => kind === 'import-statement').map(({ path }) => path)
  return { style: outputOf(STYLE), script, modules }
}
