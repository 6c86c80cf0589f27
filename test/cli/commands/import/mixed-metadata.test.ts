import { expect, onTestFinished, test } from 'vitest'
import { streamOf, utf8 } from '../../../../src/base/bytes.ts'
import { Server } from '../../../../src/client/server.ts'
import { DEFAULT_REPOSITORIES, Targets } from '../../../../src/migration/import/target.ts'
import { ImportUpload } from '../../../../src/migration/import/upload.ts'
import { Upstream } from '../../../support/fixture/upstream.ts'

const PATH = 'com/acme/app/maven-metadata.xml'
const VERSIONS = '<versions><version>1</version><version>2-SNAPSHOT</version></versions>'
const METADATA = utf8(`<metadata><versioning>${VERSIONS}</versioning></metadata>`)

test.each([
  ['snapshots', 'releases'],
  ['releases', 'snapshots'],
])(
  'metadata is reported as missing if %s rejects it and %s accepts it',
  async (rejecting, accepting) => {
    const remote = await Upstream.start()
    onTestFinished(() => remote.close())
    remote.answer(`/repository/${rejecting}/${PATH}`, { status: 400 })
    remote.answer(`/repository/${accepting}/${PATH}`, { status: 201 })
    const server = new Server(`http://127.0.0.1:${remote.port}`, undefined, () => {})
    const smallUploads = server.smallUploads(1)
    onTestFinished(() => smallUploads.close())
    const targets = new Targets(DEFAULT_REPOSITORIES, {})
    const upload = new ImportUpload({ server, smallUploads, targets })
    const open = async () => ({ sizeBytes: METADATA.length, bytes: () => streamOf([METADATA]) })
    const outcome = await upload.upload({ path: PATH, origin: 'deployed', open })
    expect(outcome).toMatchObject({ value: { missing: expect.any(String) } })
    expect(remote.requests).toHaveLength(2)
  },
)
