import type { Plugin } from 'esbuild'

/**
 * An esbuild plugin that exposes only the non-getter exports of `node:http`. A normal `import`
 * reads every export, and the `WebSocket` getter loads Node's entire `fetch` library, which costs
 * megabytes in each process.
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
