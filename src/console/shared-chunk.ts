/**
 * The small modules that only some bundles use. esbuild makes a chunk for each combination of
 * bundles, and small chunks compress badly. Every bundle imports this file, so they share one chunk.
 */
import './code/links.ts'
import './components/caveats.tsx'
import './components/code.tsx'
import './components/table.tsx'
import './developer/advisories/columns.tsx'
import './developer/links.ts'
import './shell/current-page.tsx'
import './shell/layout.tsx'
