import { expect, onTestFinished, test } from 'vitest'
import { outcomeOf } from './client.ts'
import { FilesFixture } from './fixture.ts'

test('takes the previous secret of a blueprint beside its current one, and no other', async () => {
  const files = await FilesFixture.open()
  onTestFinished(() => files.close())
  const Bucket = await files.bucket()
  const put = (secretAccessKey: string) => {
    const s3 = files.client('shop', { credentials: { accessKeyId: 'shop', secretAccessKey } })
    return outcomeOf(s3.putObject({ Bucket, Key: 'k', Body: 'v' }))
  }
  const settings = files.service.settingsOf('shop')
  const refused = expect.stringContaining('SignatureDoesNotMatch')
  files.service.use({ shop: { secret: 'new', previousSecret: 'old', settings } })
  expect([await put('new'), await put('old'), await put('other')]).toEqual(['ok', 'ok', refused])
  files.service.use({ shop: { secret: 'new', settings } })
  expect([await put('new'), await put('old')]).toEqual(['ok', refused])
})
