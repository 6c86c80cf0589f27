/** The probe application: it reports its version, its secret and its data, and uses a cache. */

/** Versions such as `7-broken` open their cache with harmful options, and then crash. */
export const isBroken = (version) => version.endsWith('-broken')

export const isWrongPassword = (password) => password?.startsWith('wrong') === true

export function cacheOptionsOf(version) {
  if (isBroken(version)) return { maxEntries: 1, defaultTtl: '1s' }
  return { engine: 'persistent', eviction: 'lru', maxEntries: 1_000 + Number(version) }
}

/** Appends `mark` to the probe's data, and reports the earlier marks. */
export function visit(fs, env, version, mark) {
  const report = { version, password: env.PASSWORD }
  if (env.DATA_DIR === undefined) return report
  const file = `${env.DATA_DIR}/marks`
  const marks = fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : ''
  fs.appendFileSync(file, mark)
  return { ...report, marks }
}

/** Returns the module that real processes run. */
export function probeSource(version) {
  return `
    import fs from 'node:fs'
    const { env } = process
    const visit = ${visit}
    const isWrongPassword = ${isWrongPassword}
    let cache
    export const slice = {
      async start(context) {
        if (env.PASSWORD !== undefined) {
          cache = context.cache('orders', ${JSON.stringify(cacheOptionsOf(version))})
          await cache.get('anything')
        }
        if (${isBroken(version)} || isWrongPassword(env.PASSWORD)) process.exit(1)
      },
    }
    export default async (request) => {
      const mark = new URL(request.url).searchParams.get('mark')
      if (mark === null) return new Response('${version}')
      await cache?.set(mark, true)
      return Response.json(visit(fs, env, '${version}', mark))
    }`
}
