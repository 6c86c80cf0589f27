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
 * Returns the module's path in the jar. It is in the same directory as the source, so relative
 * paths to other files still work.
 */
export function mainModulePath({ entry, artifactId }: SliceProject): string {
  return join(dirname(entry), `${artifactId}.mjs`)
}

/**
 * Returns the esbuild options that bundle a slice with its packages, for the Node version that
 * Aether runs on.
 */
export function bundleOptions(project: SliceProject): BuildOptions & { metafile: true } {
  const { folder, entry } = project
  return {
    absWorkingDir: folder,
    entryPoints: [{ in: entry, out: mainModulePath(project).replace(/\.mjs$/, '') }],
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
    banner: { js: COMMONJS_SHIM },
    plugins: [rejectNativeCode, sliceApiFallback],
  }
}

/**
 * Defines the variables that CommonJS packages expect but ES modules do not have. They are globals,
 * because a module may declare the same names.
 */
const COMMONJS_SHIM = [
  "import { createRequire as requireOfSlice } from 'node:module'",
  'globalThis.require ??= requireOfSlice(import.meta.url)',
  'globalThis.__filename ??= import.meta.filename',
  'globalThis.__dirname ??= import.meta.dirname',
].join('\n')

/** Plugin that reports an error at each import of native code, which a jar cannot contain. */
const rejectNativeCode: Plugin = {
  name: 'native-code',
  setup({ onResolve }) {
    onResolve({ filter: /\.node$/ }, ({ path }) => ({
      errors: [{ text: `${path} is native code, which a portable jar cannot contain` }],
    }))
  },
}

/**
 * Plugin that resolves `aether/slice` to this program's copy if the project has not installed
 * Aether.
 */
const sliceApiFallback: Plugin = {
  name: 'own-export',
  setup({ onResolve, resolve }) {
    onResolve(
      { filter: /^aether\/slice(\/(test|messaging|placement|service))?$/ },
      async ({ path, pluginData, ...resolveOptions }) => {
        // The call to `resolve` below runs this callback again, with the plugin as `pluginData`.
        if (pluginData === sliceApiFallback) return undefined
        const found = await resolve(path, { ...resolveOptions, pluginData: sliceApiFallback })
        return found.errors.length === 0
          ? found
          : { path: fileURLToPath(import.meta.resolve(path)) }
      },
    )
  },
}

/** Returns the bundled packages that contain native code, which they load only at run time. */
export function nativePackagesIn({ metafile }: BuildResult, folder: string): readonly string[] {
  const packages = Object.keys(metafile?.inputs ?? {}).flatMap(
    (input) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(input)?.[0] ?? [],
  )
  return [...new Set(packages)]
    .filter((path) => NATIVE_MARKERS.some((marker) => existsSync(join(folder, path, marker))))
    .map((path) => path.replace(/^.*node_modules\//, ''))
}

const NATIVE_MARKERS = ['binding.gyp', 'prebuilds']

/** Formats errors or warnings for a terminal, with their source lines. */
export async function describeMessages(
  kind: 'error' | 'warning',
  messages: readonly Message[],
  { folder, color }: { readonly folder: string; readonly color: boolean },
): Promise<readonly string[]> {
  const annotated = messages.map((message) => withInstallHint(withRelativePath(message, folder)))
  const texts = await formatMessages(annotated, { kind, color })
  return texts.map((text) => text.trimEnd())
}

/** Makes the message's file path relative to the working directory instead of `folder`. */
function withRelativePath(message: Message, folder: string): Message {
  const { location } = message
  const relativeFolder = relative('', folder)
  if (location === null || relativeFolder === '') return message
  return { ...message, location: { ...location, file: join(relativeFolder, location.file) } }
}

/** Replaces esbuild's notes about a missing package with the command that installs it. */
function withInstallHint(message: Message): Message {
  const name = UNRESOLVED_PACKAGE.exec(message.text)?.[1]
  if (name === undefined) return message
  const hint = { location: null, text: `Install it: npm install ${shellWord(name)}` }
  return { ...message, notes: [hint] }
}

/** Pattern for esbuild's error about an unresolved package. It captures the package name. */
const UNRESOLVED_PACKAGE = /^Could not resolve "((?:@[^/"]+\/)?[^./"][^/"]*)/
