import { type BuildContext, context, type Message, type OutputFile, type Plugin } from 'esbuild'
import { bundleOptions } from './bundle.ts'
import type { SliceProject } from './project.ts'

/** The result of bundling a slice: output files or errors. */
export type Build = { readonly files: readonly OutputFile[]; readonly errors: readonly Message[] }

/**
 * Bundles a slice immediately, and again whenever one of its source files changes. Passes each
 * result to `onBuild`.
 */
export async function watchSlice(
  project: SliceProject,
  onBuild: (build: Build) => void,
): Promise<BuildContext> {
  const options = bundleOptions(project)
  const reporter: Plugin = {
    name: 'report-build',
    setup({ onEnd }) {
      onEnd(({ outputFiles = [], errors }) => onBuild({ files: outputFiles, errors }))
    },
  }
  const plugins = [...(options.plugins ?? []), reporter]
  const buildContext = await context({ ...options, sourcemap: 'linked', plugins })
  await buildContext.watch()
  return buildContext
}
