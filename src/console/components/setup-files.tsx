import type { SetupSnippet } from '../../base/build-settings/snippet.ts'
import { Snippets } from './code.tsx'

type SetupFilesProps = { readonly label: string; readonly snippets: readonly SetupSnippet[] }

/** Shows build settings, with one tab per file. */
export function SetupFiles({ label, snippets }: SetupFilesProps) {
  const files = [...new Set(snippets.map(({ file }) => file))].map((file) => {
    const parts = snippets.filter((snippet) => snippet.file === file)
    return {
      label: file.slice(file.lastIndexOf('/') + 1),
      note: `${file}, ${parts.map(({ purpose }) => purpose).join(', and ')}:`,
      text: parts.map(({ text }) => text).join('\n\n'),
    }
  })
  return <Snippets label={label} snippets={files} />
}
