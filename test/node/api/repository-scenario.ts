import { expect } from 'vitest'
import type { DocumentedApi } from './documented-api.ts'

/** Uses each route that the repository has had since release 0.2.0. Nothing asks the upstream. */
export async function useRepository(api: Pick<DocumentedApi, 'send'>, url: string, token: string) {
  const file = `${url}/repository/releases/com/acme/lib/1/lib-1.pom`
  const as = (token: string) => ({ authorization: `Bearer ${token}` })
  await fetch(file, { method: 'PUT', headers: as(token), body: POM })

  const other = { name: 'other', url: `${url}/upstream`, offline: true }
  expect(await api.send('POST /repositories', { body: other, status: 201 })).toMatchObject({
    type: 'proxy',
    deployed: { artifacts: expect.arrayContaining(['com.acme:lib']) },
  })
  await api.send('POST /repositories', { body: other, status: 409 })
  await api.send('POST /repositories', { body: { url: other.url }, status: 400 })
  const changed = await api.send('PATCH /repositories/other', { body: { deny: ['com.acme'] } })
  expect(changed.deny).toEqual(['com.acme'])
  await api.send('PATCH /repositories', { body: { offline: true } })
  expect((await api.send('GET /repositories')).repositories).toContainEqual(changed)
  expect((await api.send('GET /mirror/remotes')).remotes).toMatchObject([{ state: 'offline' }])
  const metrics = await (await fetch(`${url}/metrics`, { headers: as(token) })).text()
  expect(metrics).toContain('aether_remote_up{repository="other"} 0')
  expect(await api.send('DELETE /repositories/other')).toEqual({ name: 'other' })

  const source = await api.send('GET /artifacts/com.acme:lib:1/source')
  expect(source.found.repository).toBe('releases')
  await api.send('POST /artifacts/com.acme:lib/refresh')
  const page = await fetch(`${url}/search?q=lib`, { headers: as(token) })
  expect(page.status).toBe(200)

  const recording = await api.send('POST /mirror/recordings', { body: { site: 'a' }, status: 201 })
  expect(await (await fetch(file, { headers: as(recording.token) })).text()).toBe(POM)
  await api.send(`DELETE /mirror/recordings/${recording.name}`)
  await api.send('DELETE /mirror/recordings/admin', { status: 404 })
  const part = await api.send('GET /mirror/sites/a/next')
  expect(part).toContain(POM)
  const { manifest } = JSON.parse(part.slice(0, part.indexOf('\n')))
  const body = `${JSON.stringify({ manifest, allowUntrusted: true })}\n`
  await api.send('PUT /mirror/sent', { body })
  expect((await api.send('GET /mirror/sites')).sites).toEqual([{ name: 'a', files: 1, sent: 1 }])
  await api.send('POST /mirror/sites/a/again')
  expect((await api.send('POST /mirror/parts', { body })).lacking).toEqual([])
  await api.send('PUT /mirror/parts', { body })
  await api.send('GET /mirror/missing')
}

const POM =
  '<project><groupId>com.acme</groupId><artifactId>lib</artifactId><version>1</version></project>'
