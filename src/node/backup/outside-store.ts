import { AetherError } from '../../base/fault.ts'
import {
  BLUEPRINTS,
  CLIENT_KEYS,
  type ClientKeyRecord,
  decodeRecord,
  GENERATIONS,
  type GenerationRecord,
  generationKey,
  INSTANCE_KEY,
  serviceSecretOf,
} from '../../platform/index.ts'
import type { ObjectStore } from '../../storage/s3-client/index.ts'

/**
 * Rejects if `store` is this cluster's own `files` service. `read` reads the cluster's control
 * state. The check compares credentials, because the endpoint may be any proxy or alias of a node.
 */
export async function requireOutsideStore(
  store: ObjectStore,
  read: (key: string) => Promise<string | undefined>,
): Promise<void> {
  const { accessKeyId: blueprint, secretAccessKey } = await store.credentials()
  if ((await read(BLUEPRINTS + blueprint)) === undefined) return
  const instanceKey = await read(INSTANCE_KEY)
  if (instanceKey === undefined) return
  const stored = await read(`${CLIENT_KEYS}files/${blueprint}`)
  const record = stored ? decodeRecord<ClientKeyRecord>(stored) : undefined
  const salts = [record?.salt, record?.previous?.salt]
  const generation = decodeRecord<GenerationRecord>((await read(GENERATIONS + blueprint)) ?? '{}')
  const key = generationKey(instanceKey, generation?.number ?? 0)
  const secrets = salts.map((salt) => serviceSecretOf(key, 'files', blueprint, salt))
  if (!secrets.includes(secretAccessKey)) return
  throw new AetherError(
    'object-store-failed',
    `${store.url} is stored in this cluster's own files service (the access key belongs to ` +
      `the blueprint ${blueprint}), and would be lost with the cluster`,
    'Set AWS_ENDPOINT_URL_S3, ' +
      'AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to point to S3 storage outside the cluster.',
  )
}
