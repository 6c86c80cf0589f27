import { existsSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import {
  type BuildOptions,
  type BuildResult,
  formatMessages,
  type Message,
  type Plugin,
} from 'esbuild'
import { shellWord } from '../../../base/shell-word.ts'
import type { SliceProject } from './project.ts'

/**
 * The module's place in the jar: as deep as its source, so that it finds further files by the same
 * path.
 */
export function mainOf({ entry, artifactId }: SliceProject): string {
  return join(dirname(entry), `${artifactId}.mjs`)
}

/** Bundles the module of a slice with its packages, for the Node on which it will run. */
export function bundleOptions(project: SliceProject): BuildOptions & { metafile: true } {
  const { folder, entry } = project
  return {
    absWorkingDir: folder,
    entryPoints: [{ in: entry, out: mainOf(project).replace(/\.mjs$/, '') }],
    outdir: folder,
    outExtension: { '.js': '.mjs' },
    write: false,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    metafile: true,
    legalComments: 'inline',
    logLevel: 'silent',
    banner: { js: COMMONJS },
    plugins: [nativeCode, ownExport],
  }
}

/**
 * What CommonJS packages expect and an ES module lacks. Global, since a module may declare the same
 * names itself.
 */
const COMMONJS = [
  "import { createRequire as requireOfSlice } from 'node:module'",
  'globalThis.require ??= requireOfSlice(import.meta.url)',
  'globalThis.__filename ??= import.meta.filename',
  'globalThis.__dirname ??= import.meta.dirname',
].join('\n')

/** Names what a jar cannot contain, where it is imported. */
const nativeCode: Plugin = {
  name: 'native-code',
  setup({ onResolve }) {
    onResolve({ filter: /\.node$/ }, ({ path }) => ({
      errors: [{ text: `${path} is native code, which a portable jar cannot contain` }],
    }))
  },
}

/** A project that has not installed this program gets its export all the same. */
const ownExport: Plugin = {
  name: 'own-export',
  setup({ onResolve, resolve }) {
    onResolve(
      { filter: /^aether\/slice(\/(test|messaging|placement|service))?$/ },
      async ({ path, pluginData, ...place }) => {
        if (pluginData === ownExport) return undefined
        const found = await resolve(path, { ...place, pluginData: ownExport })
        return found.errors.length === 0
          ? found
          : { path: fileURLToPath(import.meta.resolve(path)) }
      },
    )
  },
}

/** Packages in a bundle with native code, which their own code looks for only when it runs. */
export function nativePackagesIn({ metafile }: BuildResult, folder: string): readonly string[] {
  const packages = Object.keys(metafile?.inputs ?? {}).flatMap(
    (input) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(input)?.[0] ?? [],
  )
  return [...new Set(packages)]
    .filter((path) => NATIVE.some((sign) => existsSync(join(folder, path, sign))))
    .map((path) => path.replace(/^.*node_modules\//, ''))
}

const NATIVE = ['binding.gyp', 'prebuilds']

/** Errors or warnings with their lines of source, for a terminal. */
export async function describeMessages(
  kind: 'error' | 'warning',
  messages: readonly Message[],
  { folder, color }: { readonly folder: string; readonly color: boolean },
): Promise<readonly string[]> {
  const placed = messages.map((message) => withAdvice(message, folder))
  const texts = await formatMessages(placed, { kind, color })
  return texts.map((text) => text.trimEnd())
}

function withAdvice(message: Message, folder: string): Message {
  const { location, text } = message
  const name = /^Could not resolve "((?:@[^/"]+\/)?[^./"][^/"]*)/.exec(text)?.[1]
  const advice = { location: null, text: `Install it: npm install ${shellWord(name ?? '')}` }
  const isHere = location === null || relative('', folder) === ''
  const file = isHere ? location?.file : join(relative('', folder), location.file)
  return {
    ...message,
    ...(location !== null && { location: { ...location, file: file ?? '' } }),
    ...(name !== undefined && { notes: [advice] }),
  }
}
