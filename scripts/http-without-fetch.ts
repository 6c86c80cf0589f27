import type { Plugin } from 'esbuild'

/**
 * An `import` of `node:http` reads all of its exports, and the getter `WebSocket` loads Node's whole
 * `fetch` library: megabytes in each process. This gives bundles the plain exports only.
 */
export const httpWithoutFetch: Plugin = {
  name: 'http-without-fetch',
  setup(build) {
    build.onResolve({ filter: /^(node:)?http$/ }, ({ kind }) =>
      kind === 'import-statement' ? { path: 'http', namespace: 'builtin' } : undefined,
    )
    build.onLoad({ filter: /^http$/, namespace: 'builtin' }, () => {
      const members = Object.getOwnPropertyDescriptors(process.getBuiltinModule('node:http'))
      const names = Object.keys(members).filter((name) => members[name]?.get === undefined)
      const contents = `
        const http = process.getBuiltinModule('node:http')
        export default http
        export const { ${names.join(', ')} } = http`
      return { contents }
    })
  },
}
