/** Other people's clients against three nodes that are killed meanwhile, and the same against Garage. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { until } from '../platform/cluster/site.ts'
import { rounds } from '../support/fixture/seed.ts'
import { isInstalled, Maven, missingMaven, run } from '../system/clients/maven.ts'
import { bytesOf, download, MIB, md5, outcomeOf, s3Client, uploadParts } from './client.ts'
import { hasGarage, startGarage } from './garage.ts'
import { FilesSite } from './site.ts'

let site: FilesSite
let garage: Awaited<ReturnType<typeof startGarage>> | undefined

beforeAll(async () => {
  site = await FilesSite.open()
  if (hasGarage) garage = await startGarage(join(site.directory, 'garage'))
})
beforeEach(async () => {
  await site.restore()
  await site.served()
})
afterAll(async () => {
  await garage?.stop()
  await site?.close()
})

const FILES = {
  empty: 0,
  'a b+c/ä €.txt': 100,
  'large.bin': 20 * MIB,
  ...Object.fromEntries(Array.from({ length: 120 }, (_, at) => [`many/${at % 7}/${at}`, at * 500])),
}

/** Runs programs with the variables of an application, in a directory with `FILES` in `tree`. */
function shellFor({ endpoint, credentials }) {
  const cwd = mkdtempSync(join(site.directory, 'client-'))
  for (const [name, size] of Object.entries(FILES)) {
    mkdirSync(dirname(join(cwd, 'tree', name)), { recursive: true })
    writeFileSync(join(cwd, 'tree', name), bytesOf(name, size))
  }
  const env = {
    HOME: cwd,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_ENDPOINT_URL_S3: endpoint,
    AWS_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
    RCLONE_CONFIG_STORE_TYPE: 's3',
    RCLONE_CONFIG_STORE_PROVIDER: 'Other',
    RCLONE_CONFIG_STORE_ENV_AUTH: 'true',
    RCLONE_CONFIG_STORE_ENDPOINT: endpoint,
    // With one, rclone does not start for an endpoint without TLS.
    AWS_CA_BUNDLE: undefined,
  }
  const succeed = async (line: string) => {
    const [program, ...args] = line.split(' ')
    const { code, output } = await run(program, args, { cwd, env })
    expect(code, `${line}\n${output}`).toBe(0)
    return output
  }
  return { cwd, succeed }
}

/** Once objects arrive in the bucket, kills the node that the client uses, and then another machine. */
async function killDuring(Bucket: string): Promise<void> {
  const s3 = site.client('n3')
  const count = async () => (await s3.listObjectsV2({ Bucket }).catch(() => ({}))).KeyCount ?? 0
  await until(async () => (await count()) > 0)
  await site.arena.node('n1').kill()
  await site.restore()
  await site.switchOff('n2')
}

const SERVERS = {
  aether: () => ({ endpoint: site.endpoint('n1'), credentials: site.credentials, killDuring }),
  garage: () => ({ ...garage, killDuring: async () => {} }),
}

// The run against Garage checks only that these tests expect what S3 does.
describe.each(hasGarage ? rounds(['aether'], ['aether', 'garage']) : ['aether'])(
  'against %s',
  (name) => {
    test.skipIf(!isInstalled('aws-current', '--version'))(
      'aws s3 sync goes up and down',
      async () => {
        const server = SERVERS[name]()
        const { cwd, succeed } = shellFor(server)
        await succeed('aws-current s3 mb s3://synced')
        await Promise.all([
          succeed('aws-current s3 sync tree s3://synced'),
          server.killDuring('synced'),
        ])
        expect(await succeed('aws-current s3 sync tree s3://synced')).toBe('')
        // Garage has no GetObjectTagging, which the copy of a large object asks for.
        const props = name === 'garage' ? ' --copy-props none' : ''
        await succeed(`aws-current s3 mv s3://synced/large.bin s3://synced/moved.bin${props}`)
        await succeed('aws-current s3 sync s3://synced/many s3://synced/copied')
        await succeed('aws-current s3 sync s3://synced back')
        for (const [file, size] of Object.entries(FILES)) {
          const read = readFileSync(join(cwd, 'back', file.replace('large', 'moved')))
          expect(md5(read), file).toBe(md5(bytesOf(file, size)))
        }
        await succeed('aws-current s3 rb --force s3://synced')
      },
    )

    test.skipIf(!isInstalled('rclone', 'version'))('rclone check finds no difference', async () => {
      const server = SERVERS[name]()
      const { cwd, succeed } = shellFor(server)
      const sync = () => succeed('rclone sync --s3-upload-cutoff 6M tree store:cloned')
      await Promise.all([sync(), server.killDuring('cloned')])
      rmSync(join(cwd, 'tree/many/3'), { recursive: true })
      await sync()
      expect(await succeed('rclone check tree store:cloned')).toContain('0 differences found')
      expect(await succeed('rclone check --download tree store:cloned')).toContain('106 matching')
      await succeed('rclone purge store:cloned')
    })
  },
)

// Not against Garage 2.2, which answers its first upload with "Invalid signature".
test.skipIf(missingMaven() !== undefined)('the SDK for Java needs only the variables', async () => {
  const server = SERVERS.aether()
  const { cwd, succeed } = shellFor(server)
  const maven = new Maven(cwd, site.arena.node('n1').origin)
  const classPath = await maven.fetchLibraries(['software.amazon.awssdk:s3:2.59.7'])
  const source = join(import.meta.dirname, 'S3Clients.java')
  const java = `java -XX:TieredStopAtLevel=1 -Dfile.encoding=UTF-8 -cp ${classPath} ${source}`
  const [output] = await Promise.all([succeed(java), server.killDuring('java')])
  expect(output.match(/(?<=^= ).*/gm), output).toEqual([
    ...['intact: 60', 'listed: 60', 'copy in parts: true', 'presigned: true', 'deleted: 404'],
  ])
})

/** What the SDK for JavaScript is told, without times and ids. */
async function transcriptOf({ endpoint, credentials }) {
  // Garage refuses the checksums of parts if their upload was created without an algorithm.
  const s3 = s3Client(endpoint, credentials, { requestChecksumCalculation: 'WHEN_REQUIRED' })
  const Bucket = 'compared'
  const Key = 'a/1'
  const lines = []
  const note = async (title, call, pick = () => 'ok') => {
    const outcome = await outcomeOf(call)
    lines.push([title, outcome === 'ok' ? await pick(await call) : outcome])
  }
  const head = ({ ETag, ContentLength, ContentRange, Metadata }) => {
    return { ETag, ContentLength, ContentRange, Metadata }
  }
  const page = ({ Contents = [], CommonPrefixes, IsTruncated }) => {
    return [Contents.map((it) => [it.Key, it.Size, it.ETag]), CommonPrefixes, IsTruncated]
  }
  await note('no bucket', s3.listObjectsV2({ Bucket }))
  await note('create', s3.createBucket({ Bucket }))
  for (const key of ['a/', Key, 'a/b/2', 'a0', 'b c+d', 'ä']) {
    await note(key, s3.putObject({ Bucket, Key: key, Body: key, Metadata: { a: 'b' } }), head)
  }
  await note('no key', s3.getObject({ Bucket, Key: 'a' }))
  for (const Range of ['bytes=1-1', 'bytes=-2', 'bytes=1-99', 'bytes=9-']) {
    await note(Range, s3.getObject({ Bucket, Key, Range }), head)
  }
  await note('unchanged', s3.headObject({ Bucket, Key, IfNoneMatch: `"${md5(Key)}"` }))
  await note('changed', s3.headObject({ Bucket, Key, IfMatch: '"other"' }))
  const queries = [
    {},
    { Prefix: 'a' },
    { Prefix: 'a/', Delimiter: '/' },
    { Delimiter: '/', MaxKeys: 2 },
  ]
  for (const query of queries) {
    await note(query, s3.listObjectsV2({ Bucket, ...query }), page)
    await note(query, s3.listObjects({ Bucket, ...query, Marker: 'a' }), page)
  }
  await note('copy', s3.copyObject({ Bucket, Key: 'copy', CopySource: `${Bucket}/${Key}` }))
  await note('copied', s3.headObject({ Bucket, Key: 'copy' }), head)
  const upload = await uploadParts(s3, Bucket, 'parts', [bytesOf('part', 5 * MIB), 'end'])
  await note('parts', s3.listParts(upload), ({ Parts }) => Parts.map((it) => [it.Size, it.ETag]))
  const Parts = upload.MultipartUpload.Parts.toReversed()
  await note('order', s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } }))
  await note('complete', s3.completeMultipartUpload(upload), ({ ETag }) => ETag)
  await note('whole', download(s3, Bucket, 'parts'), md5)
  await note('second part', s3.headObject({ Bucket, Key: 'parts', PartNumber: 2 }), head)
  await note('abort', s3.abortMultipartUpload(upload))
  await note('delete nothing', s3.deleteObject({ Bucket, Key: 'nothing' }))
  await note('not empty', s3.deleteBucket({ Bucket }))
  s3.destroy()
  return lines
}

test.skipIf(!hasGarage)('the SDK for JavaScript gets the same answers as from Garage', async () => {
  expect(await transcriptOf(SERVERS.aether())).toEqual(await transcriptOf(garage))
})
