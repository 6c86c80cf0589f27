/** A real S3 server on loopback as somebody else's store: our service `files`, or Garage. */
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { vi } from 'vitest'
import { s3Client } from '../../files/client.ts'
import { FilesFixture } from '../../files/fixture.ts'
import { hasGarage, startGarage } from '../../files/garage.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

/** Garage is no Debian package, so only machines that have it try it too. */
export const SERVERS = hasGarage ? ['files', 'garage'] : ['files']

export const BUCKET = 'company'

/** Sets the variables of the AWS tools, which the nodes that a test starts inherit. */
export async function startStore(server: string) {
  const { endpoint, credentials, stop } = await (server === 'garage'
    ? startGarage(temporaryDirectory())
    : startFiles())
  const s3 = s3Client(endpoint, credentials, { requestChecksumCalculation: 'WHEN_REQUIRED' })
  await s3.createBucket({ Bucket: BUCKET })
  const link = await linkTo(Number(new URL(endpoint).port))
  // With a name instead of an address, the SDK would put the bucket into the host.
  const restore = useEndpoint(`http://localhost:${link.port}`, credentials)
  return {
    s3,
    link,
    async keys(Prefix: string): Promise<string[]> {
      const { Contents = [] } = await s3.listObjectsV2({ Bucket: BUCKET, Prefix })
      return Contents.map(({ Key }) => Key)
    },
    async close() {
      restore()
      link.close()
      s3.destroy()
      await stop()
    },
  }
}

/** Points the variables of the AWS tools at a store, and returns what undoes that. */
export function useEndpoint(endpoint: string, credentials): () => void {
  const variables = {
    AWS_ENDPOINT_URL_S3: endpoint,
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: '/dev/null',
    AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
    AWS_PROFILE: undefined,
    AWS_REGION: undefined,
  }
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value)
  return () => void vi.unstubAllEnvs()
}

async function startFiles() {
  const files = await FilesFixture.open()
  return { endpoint: files.endpoint, credentials: files.credentials(), stop: () => files.close() }
}

/** The network to the store, which a test can cut. */
async function linkTo(port: number) {
  const sockets = new Set<Socket>()
  let isCut = false
  let receivedBytes = 0
  const server = createServer((near) => {
    if (isCut) return void near.destroy()
    const far = connect(port, '127.0.0.1')
    far.on('data', ({ length }) => {
      receivedBytes += length
    })
    for (const [from, to] of [
      [near, far],
      [far, near],
    ]) {
      sockets.add(from.setNoDelay())
      from.on('error', () => to.destroy()).on('close', () => sockets.delete(from))
      from.pipe(to)
    }
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const cut = () => {
    isCut = true
    for (const socket of sockets) socket.destroy()
  }
  return {
    port: server.address().port,
    receivedBytes: () => receivedBytes,
    cut,
    heal() {
      isCut = false
    },
    close() {
      cut()
      server.close()
    },
  }
}
