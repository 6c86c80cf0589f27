/**
 * Lets Node run TypeScript inside node_modules, where it does not strip types itself. Usage: `node
 * --import ./typescript.mjs file.ts`.
 */
import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { transformSync } from 'esbuild'

registerHooks({
  load(url, context, next) {
    if (!url.endsWith('.ts')) return next(url, context)
    const { code } = transformSync(readFileSync(new URL(url), 'utf8'), { loader: 'ts' })
    return { format: 'module', source: code, shortCircuit: true }
  },
})
