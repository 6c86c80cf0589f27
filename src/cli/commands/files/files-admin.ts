import {
  getAccessKey,
  getFileStats,
  listBuckets,
  publishBucket,
  unpublishBucket,
} from '../../../api-types/files.ts'
import { retireS3Key, rotateS3Key } from '../../../api-types/s3-keys.ts'
import { showBytes } from '../../../base/quantity.ts'
import { ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi } from '../../../client/api.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

const FILES = 'files'

/** Implements `aether files list`. */
export async function filesList(session: Session): CommandOutcome {
  const listed = await callAdmin(session, FILES, listBuckets, {})
  if (!listed.ok) return listed
  const rows = listed.value.buckets.map((each) => [
    each.blueprint,
    each.bucket,
    `${each.objects}`,
    showBytes(each.sizeBytes),
    `${each.uploads}`,
    each.publicNames?.join(', ') ?? '',
  ])
  const emptyText =
    'No buckets yet. Create one: eval "$(aether files key BLUEPRINT)"; aws s3 mb s3://NAME'
  const headings = ['blueprint', 'bucket', 'objects', 'size', 'open uploads', 'public name']
  const table = plainTable(headings, rows)
  return ok({ data: listed.value, text: rows.length === 0 ? emptyText : table })
}

/** Implements `aether files stats`. */
export async function filesStats(blueprint: string | undefined, session: Session): CommandOutcome {
  const input = blueprint === undefined ? {} : { blueprint }
  const found = await callAdmin(session, FILES, getFileStats, input)
  if (!found.ok) return found
  const rows = found.value.blueprints.map((each) => [
    each.blueprint,
    `${each.buckets}`,
    `${each.objects}`,
    showBytes(each.uploadBytes),
    showBytes(each.usedBytes),
    each.quotaBytes === undefined ? 'no longer requires files' : showBytes(each.quotaBytes),
  ])
  const headings = ['blueprint', 'buckets', 'objects', 'in open uploads', 'used', 'quota']
  return ok({ data: found.value, text: plainTable(headings, rows) })
}

/** Implements `aether files key`. Prints the S3 endpoint and keys as shell exports. */
export async function filesKey(blueprint: string, session: Session): CommandOutcome {
  const key = await callAdmin(session, FILES, getAccessKey, { blueprint })
  if (!key.ok) return key
  const variables = {
    AWS_ENDPOINT_URL_S3: key.value.endpoint,
    AWS_REGION: key.value.region,
    AWS_ACCESS_KEY_ID: key.value.accessKeyId,
    AWS_SECRET_ACCESS_KEY: key.value.secretAccessKey,
  }
  const lines = Object.entries(variables).map(([name, value]) => {
    return `export ${name}=${shellWord(plain(value))}`
  })
  return ok({ data: key.value, text: lines.join('\n') })
}

/** Implements `aether files rotate-key`. */
export async function filesRotateKey(name: string, { server }: Session): CommandOutcome {
  const rotated = await callApi(server, rotateS3Key, { params: { name } })
  if (!rotated.ok) return rotated
  const text = [
    `${name} has a new key, and the old one still works. Next:`,
    '  roll out the new key to instances: aether blueprint apply <blueprint file>',
    `  give the new key to other clients: aether files key ${shellWord(name)}`,
    `  then revoke the old key:           aether files retire-key ${shellWord(name)}`,
  ]
  return ok({ data: rotated.value, text: text.map(plain).join('\n') })
}

/** Implements `aether files retire-key`. */
export async function filesRetireKey(
  name: string,
  force: true | undefined,
  { server }: Session,
): CommandOutcome {
  const retired = await callApi(server, retireS3Key, { params: { name }, query: { force } })
  if (!retired.ok) return retired
  const lockedOut = retired.value.instances.join(', ')
  const next =
    lockedOut === ''
      ? ''
      : ` ${lockedOut} may still use the old key. To give them the new key: aether blueprint apply <blueprint file>`
  return ok({ data: retired.value, text: plain(`The old key of ${name} no longer works.${next}`) })
}

/** Implements `aether files publish`. `name` is the bucket's public name. */
export async function filesPublish(
  blueprint: string,
  bucket: string,
  name: string | undefined,
  session: Session,
): CommandOutcome {
  const published = await callAdmin(session, FILES, publishBucket, { blueprint, bucket, name })
  if (!published.ok) return published
  const text = [
    `Objects of ${bucket} with the ACL public-read are served at ${published.value.url}<key>`,
    `To upload one: aws s3 cp --acl public-read FILE s3://${shellWord(bucket)}/`,
  ]
  return ok({ data: published.value, text: text.map(plain).join('\n') })
}

/** Implements `aether files unpublish`. */
export async function filesUnpublish(
  blueprint: string,
  bucket: string,
  session: Session,
): CommandOutcome {
  const removed = await callAdmin(session, FILES, unpublishBucket, { blueprint, bucket })
  if (!removed.ok) return removed
  const names = removed.value.names.join(', ')
  const text = names === '' ? `${bucket} has no public name.` : `Removed the public name ${names}.`
  return ok({ data: removed.value, text: plain(text) })
}
