/** Builds `docs` into searchable static pages. `src/node/ui/console.ts` serves the result. */
import { globSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'
import { BROWSERS } from '../build-console.ts'
import { escapeHtml, outputName, type RenderedPage, renderPage } from './render.ts'

/** Returns the compressed files, and the source files that were bundled. */
export async function buildManual(root: string, version: string) {
  const docs = join(root, 'docs')
  const list = (pattern: string) =>
    globSync(pattern, { cwd: docs })
      .map((path) => path.replaceAll('\\', '/'))
      .sort()
  const pages = list('**/*.md').map((path) => {
    return {
      name: outputName(path),
      page: renderPage(path, readFileSync(join(docs, path), 'utf8')),
    }
  })
  const sections = pages.flatMap(({ name, page }) => (name === 'index.html' ? [] : page.sections))
  const { outputFiles, metafile } = await build({
    entryPoints: ['src/console/manual/search.tsx', 'src/console/manual/manual.css'],
    absWorkingDir: root,
    outdir: root,
    bundle: true,
    minify: true,
    write: false,
    metafile: true,
    format: 'esm',
    target: BROWSERS,
    jsx: 'automatic',
    jsxImportSource: 'preact',
  })
  const files = [
    ...pages.map(({ name, page }) => compress(name, wrapInDocument(page, version))),
    ...list('**/*.png').map((path) => compress(outputName(path), readFileSync(join(docs, path)))),
    ...outputFiles.map(({ path, contents }) => compress(basename(path), contents)),
    compress('sections.json', JSON.stringify(sections)),
  ]
  return { files, inputs: Object.keys(metafile.inputs) }
}

function compress(name: string, contents: string | Uint8Array) {
  return { name: `${name}.gz`, contents: gzipSync(contents) }
}

function wrapInDocument({ title, html, sections }: RenderedPage, version: string): string {
  const outline = sections.map(
    ({ href, heading }) => `<a href="${href}">${escapeHtml(heading)}</a>`,
  )
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(title)} – Aether</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="manual.css">
<script type="module" src="search.js"></script>
</head>
<body>
<header>
<a href="index.html"><strong>Manual</strong> ${version}</a>
<search></search>
<a href="../">Console</a>
</header>
<main>${html}</main>
<nav aria-label="On this page">${outline.join('\n')}</nav>
</body>
</html>
`
}
