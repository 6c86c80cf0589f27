import { describe, expect, it } from 'vitest'
import { detailOf } from './client.ts'
import { useServer } from './server.ts'

const { client } = useServer()

describe('a URL with dots and double slashes', () => {
  it('is what it leads to, for uploads and readers', async () => {
    expect((await client.put('releases/site/.//css/../a.txt', 'text')).status).toBe(201)
    for (const path of ['releases/site/a.txt', 'releases//site/./a.txt', '/releases/site/a.txt']) {
      expect((await client.get(path)).body.toString()).toBe('text')
    }
    expect((await client.get('releases/site/../../infra/')).status).toBe(400)
  })

  it('deletes nothing, since it may be short of a variable', async () => {
    await client.put('releases/com/vars/app/1.0/app-1.0.jar', 'jar')
    for (const path of ['com/vars//', 'com/vars//1.0', 'com/vars/app/1.0/..', 'com/vars/./app']) {
      const answer = await client.delete(`releases/${path}`)
      expect([answer.status, detailOf(answer)]).toEqual([400, expect.stringContaining('variable')])
    }
    expect((await client.get('releases/com/vars/app/1.0/app-1.0.jar')).status).toBe(200)
  })
})

describe('a query', () => {
  it('is no matter to readers, and refused where something would change', async () => {
    await client.put('releases/query/a.txt', 'text')
    for (const path of ['releases/query/a.txt?raw=1', 'releases/query/?C=M;O=D', '?x']) {
      expect((await client.get(path)).status).toBe(200)
    }
    expect((await client.put('releases/query/a.txt?x', 'other')).status).toBe(400)
    expect((await client.delete('releases/query/a.txt?x')).status).toBe(400)
    expect((await client.get('releases/query/a.txt')).body.toString()).toBe('text')
  })
})

describe('a site', () => {
  it('shows its pages, which have no power over the repository', async () => {
    const files = { 'index.html': 'text/html', 'x.xhtml': 'application/xhtml+xml' }
    for (const [name, type] of Object.entries({ ...files, 'logo.svg': 'image/svg+xml' })) {
      await client.put(`releases/book/${name}`, '<html>')
      const { headers } = await client.get(`releases/book/${name}`)
      const policy = `${headers['content-security-policy']}`
      expect([headers['content-type'], headers['x-content-type-options']]).toEqual([
        type,
        'nosniff',
      ])
      expect(policy.split(' ')).toEqual(expect.arrayContaining(['sandbox', 'allow-scripts']))
      expect(policy).not.toMatch(/allow-(?:same-origin|forms)/)
    }
  })

  it('shows the page of a directory that has one, and lists the others', async () => {
    await client.put('releases/manual/index.html', '<title>Manual</title>')
    await client.put('releases/manual/img/a.png', 'png')
    for (const path of ['releases/manual/', 'public/manual/?x', 'releases/manual/img/..']) {
      expect((await client.get(path)).body.toString()).toBe('<title>Manual</title>')
    }
    expect((await client.get('releases/manual')).headers.location).toBe('manual/')
    const listing = await client.get('releases/manual/img/')
    expect(listing.body.toString()).toContain('href="a.png"')
    expect(listing.headers['content-security-policy']).toBe('sandbox allow-downloads')
  })
})
