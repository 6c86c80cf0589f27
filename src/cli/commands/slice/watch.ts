import { type BuildContext, context, type Message, type OutputFile } from 'esbuild'
import { bundleOptions } from './bundle.ts'
import type { SliceProject } from './project.ts'

/** A module as it was built last: its files, or why there are none. */
export type Build = { readonly files: readonly OutputFile[]; readonly errors: readonly Message[] }

/**
 * Bundles a slice now and after each change of a file that it consists of; `built` gets the
 * results.
 */
export async function watchSlice(
  project: SliceProject,
  built: (build: Build) => void,
): Promise<BuildContext> {
  const options = bundleOptions(project)
  const told = {
    name: 'told',
    setup({ onEnd }: { onEnd(done: (result: BuildEnd) => void): void }) {
      onEnd(({ outputFiles = [], errors }) => built({ files: outputFiles, errors }))
    },
  }
  const plugins = [...(options.plugins ?? []), told]
  const watched = await context({ ...options, sourcemap: 'linked', plugins })
  await watched.watch()
  return watched
}

type BuildEnd = {
  readonly outputFiles?: OutputFile[] | undefined
  readonly errors: readonly Message[]
}
