/** Chromium with the links and forms of the newest boto3, on one node and beside Garage. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { launchChromium } from '../console/chromium.ts'
import { checkPage, openConsole, see } from '../console/fixture.ts'
import { download, s3Client } from './client.ts'
import { hasGarage, startGarage } from './garage.ts'
import { FilesSite } from './site.ts'

const execute = promisify(execFile)

let site: FilesSite
let origin: string
let browser: Browser
let signed: Awaited<ReturnType<typeof sign>>
const pages = createServer((_request, response) => response.end('<!doctype html>'))

beforeAll(async () => {
  site = await FilesSite.open(['n1'])
  await execute('python3', ['-m', 'venv', join(site.directory, 'python')])
  const packages = ['boto3', 'django-storages', 's3cmd']
  const pip = join(site.directory, 'python/bin/pip')
  await execute(pip, ['install', '--quiet', '--no-compile', ...packages])
  await once(pages.listen(0, '127.0.0.1'), 'listening')
  origin = `http://127.0.0.1:${pages.address().port}`
  signed = await sign({ endpoint: site.endpoint('n1'), credentials: site.credentials })
  browser = await launchChromium()
}, 600_000)
afterAll(async () => {
  pages.close()
  await browser?.close()
  await site?.close()
})

/** Creates the bucket `uploads` with one object and a CORS rule. */
async function sign({ endpoint, credentials }) {
  const env = {
    HOME: site.directory,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_ENDPOINT_URL_S3: endpoint,
    AWS_DEFAULT_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
  }
  const args = [join(import.meta.dirname, 'sign.py'), 'uploads', 'a b+c/ä €.txt', origin]
  return JSON.parse(
    (await execute(join(site.directory, 'python/bin/python'), args, { env })).stdout,
  )
}

async function newPage() {
  const page = await browser.newPage()
  onTestFinished(() => page.close())
  return page
}

/** The status that a page gets for a PUT, a form, and a form whose file is too large. */
async function uploadFromPage(uploads): Promise<number[]> {
  const page = await newPage()
  await page.goto(origin)
  return page.evaluate(async ({ put, form }) => {
    const post = (text) => {
      const body = new FormData()
      for (const [name, value] of Object.entries(form.fields)) body.set(name, value)
      body.set('file', new File([text], 'form.txt'))
      const request = new XMLHttpRequest()
      // A progress bar makes the browser send a preflight, which names no key.
      request.upload.onprogress = () => {}
      request.open('POST', form.url)
      request.send(body)
      return new Promise((done) => request.addEventListener('loadend', () => done(request.status)))
    }
    const headers = { 'content-type': 'text/plain' }
    const { status } = await fetch(put, { method: 'PUT', body: 'put', headers })
    return [status, await post('posted'), await post('a'.repeat(5_000_000))]
  }, uploads)
}

test('the default links of boto3, django-storages and s3cmd work', async () => {
  for (const [library, url] of Object.entries(signed.links)) {
    expect(await (await fetch(url)).text(), library).toBe('hello')
  }
})

test.each(['v2', 'v4'])('a page uploads with signatures of %s', async (version) => {
  expect(await uploadFromPage(signed[version])).toEqual([200, 204, 400])
  expect(`${await download(site.client('n1'), 'uploads', `${version}/form.txt`)}`).toBe('posted')
})

test.skipIf(!hasGarage)('Garage takes the same uploads', async () => {
  const garage = await startGarage(join(site.directory, 'garage'))
  onTestFinished(() => garage.stop())
  const statuses = await uploadFromPage((await sign(garage)).v4)
  expect(statuses.slice(0, 2)).toEqual([200, 204])
  const s3 = s3Client(garage.endpoint, garage.credentials)
  expect(`${await download(s3, 'uploads', 'v4/form.txt')}`).toBe('posted')
})

test('a published page is shown, and runs no script', async () => {
  const [s3, Bucket] = [site.client('n1'), 'pages']
  await s3.createBucket({ Bucket })
  const Body = '<p>still</p><script>document.body.textContent = "ran"</script>'
  await s3.putObject({ Bucket, Key: 'a.html', Body, ContentType: 'text/html', ACL: 'public-read' })
  await site.succeed('files publish shop pages --as shop-pages')
  const page = await newPage()
  await page.goto(`${site.endpoint('n1')}/shop-pages/a.html`)
  expect(await page.innerText('body')).toBe('still')
})

test('the console browses a bucket', async () => {
  const [s3, Bucket] = [site.client('n1'), 'photos']
  await s3.createBucket({ Bucket })
  const numbered = Array.from({ length: 101 }, (_, at) => `2026/<b>/${1_000 + at}.jpg`)
  await Promise.all(['top.txt', ...numbered].map((Key) => s3.putObject({ Bucket, Key, Body: 'a' })))
  const token = site.arena.cluster.credentials['Authorization']?.replace('Bearer ', '')
  const page = await openConsole(site.arena.node('n1').origin, '/services/files', { token })
  const row = page.getByRole('row').filter({ hasText: Bucket })
  await row.waitFor()
  await page.setViewportSize({ width: 390, height: 800 })
  const { x, width } = await row.getByRole('button', { name: 'Browse' }).boundingBox()
  expect(x > 0 && x + width < 390, 'a phone shows the buttons').toBe(true)
  await checkPage(page, 'files')
  await row.getByRole('button', { name: 'Browse' }).click()
  await see(page, 'top.txt')
  await checkPage(page, 'files-bucket')
  for (const name of ['2026/', '<b>/', 'Next page'])
    await page.getByRole('button', { name }).click()
  await see(page, '1100.jpg')
  await checkPage(page, 'files-folder')
  await page.getByRole('button', { name: Bucket }).click()
  await see(page, 'top.txt')
})
