/** Handlers for the Kafka requests that describe and change settings. */
import type { Broker, ConfigChanges, ConfigEntry, Topic } from '../broker.ts'
import { RULES, WITHOUT_EFFECT } from '../topic-rules.ts'
import { mapSequentially } from './answers.ts'
import { brokerConfigOf, topicConfigOf } from './broker-config.ts'
import { ERROR, type Failure, failureOf, SUCCESS, statusOf } from './errors.ts'
import type { Request, Response } from './messages.ts'
import { OwnershipCheck } from './ownership-check.ts'

const RESOURCE = { topic: 2, broker: 4 }
const CONFIG_SOURCE = { topic: 1, default: 5 }
const CONFIG_TYPE = { unknown: 0, boolean: 1, string: 2, int: 3, long: 5, double: 6, list: 7 }
const OPERATION = { set: 0, delete: 1, append: 2, subtract: 3 }

type Resource = { readonly resourceType: number; readonly resourceName: string }
type Change = Request<'IncrementalAlterConfigs'>['resources'][number]['configs'][number]

export async function describeConfigs(
  broker: Broker,
  { resources, includeSynonyms, includeDocumentation }: Request<'DescribeConfigs'>,
): Promise<Response<'DescribeConfigs'>> {
  const ownershipCheck = new OwnershipCheck(broker)
  const results = await mapSequentially(resources, async ({ configurationKeys, ...resource }) => {
    const entries = await findEntries(broker, resource, ownershipCheck)
    if ('errorCode' in entries) return { ...resource, ...entries }
    const configs = entries
      .filter(({ name }) => !configurationKeys?.length || configurationKeys.includes(name))
      .map(describeEntry)
      .map((entry) => ({
        ...entry,
        readOnly: resource.resourceType === RESOURCE.broker,
        synonyms: includeSynonyms ? [{ ...entry, source: entry.configSource }] : [],
        configType: CONFIG_TYPE[RULES.get(entry.name)?.type ?? 'unknown'],
        documentation: includeDocumentation && entry.name in WITHOUT_EFFECT ? NO_EFFECT : null,
      }))
    return { ...resource, ...SUCCESS, configs }
  })
  return { results }
}

/**
 * Replaces a topic's whole configuration. Settings that the request omits are reset to defaults.
 */
export async function alterConfigs(
  broker: Broker,
  { resources, validateOnly }: Request<'AlterConfigs'>,
): Promise<Response<'AlterConfigs'>> {
  const responses = await mapSequentially(resources, async ({ configs, ...resource }) => {
    const changes = configs.map((config) => ({ ...config, configOperation: OPERATION.set }))
    const status = await alter(broker, resource, changes, { validateOnly, others: ALL_RESET })
    return { ...resource, ...status }
  })
  return { responses }
}

export async function incrementalAlterConfigs(
  broker: Broker,
  { resources, validateOnly }: Request<'IncrementalAlterConfigs'>,
): Promise<Response<'IncrementalAlterConfigs'>> {
  const responses = await mapSequentially(resources, async ({ configs, ...resource }) => ({
    ...resource,
    ...(await alter(broker, resource, configs, { validateOnly, others: {} })),
  }))
  return { responses }
}

export function describeEntry({ name, value, isDefault }: ConfigEntry) {
  return { name, value, configSource: isDefault ? CONFIG_SOURCE.default : CONFIG_SOURCE.topic }
}

async function findEntries(
  broker: Broker,
  { resourceType, resourceName }: Resource,
  ownershipCheck: OwnershipCheck,
): Promise<readonly ConfigEntry[] | Failure> {
  // An empty name selects Kafka's dynamic cluster-wide settings, which Aether does not have.
  if (resourceType === RESOURCE.broker) return resourceName ? brokerConfigOf(broker.settings) : []
  if (resourceType !== RESOURCE.topic) return ONLY_TOPICS
  const topic = broker.topic(resourceName)
  if (topic !== undefined) return topicConfigOf(topic.config())
  return failureOf(await ownershipCheck.missingTopicError(resourceName), ERROR.requestTimedOut)
}

/** Applies changes to a topic. `others` has the values for settings that the changes omit. */
async function alter(
  broker: Broker,
  { resourceType, resourceName }: Resource,
  changes: readonly Change[],
  { validateOnly, others }: { readonly validateOnly: boolean; readonly others: ConfigChanges },
) {
  const refusal = resourceType === RESOURCE.topic ? validateChanges(changes) : ONLY_TOPICS
  if (refusal !== undefined) return refusal
  const topic = broker.topic(resourceName)
  const values = Object.fromEntries(
    changes.map((change) => [change.name, valueAfter(change, topic)]),
  )
  return statusOf(await broker.alterConfig(resourceName, { ...others, ...values }, validateOnly))
}

function validateChanges(changes: readonly Change[]): Failure | undefined {
  const invalid = (errorMessage: string) => ({ errorCode: ERROR.invalidRequest, errorMessage })
  const seen = new Set<string>()
  for (const { name, value, configOperation } of changes) {
    if (seen.has(name)) return invalid(`${name} is changed twice`)
    seen.add(name)
    if (!Object.values(OPERATION).includes(configOperation)) return invalid('unknown operation')
    if (configOperation === OPERATION.delete) continue
    if (value === null) return invalid(`${name} has no value`)
    if (configOperation !== OPERATION.set && RULES.get(name)?.type !== 'list') {
      return { errorCode: ERROR.invalidConfig, errorMessage: `${name} is not a list` }
    }
  }
  return undefined
}

/** Returns a setting's value after a change. Null stands for the default. */
function valueAfter({ name, configOperation, value }: Change, topic?: Topic): string | null {
  if (configOperation === OPERATION.set) return value
  if (configOperation === OPERATION.delete) return null
  const parseList = (text?: string | null): string[] => text?.match(/[^\s,]+/g) ?? []
  const before = parseList(topic?.config().find((entry) => entry.name === name)?.value)
  const operands = parseList(value)
  const after =
    configOperation === OPERATION.append
      ? [...new Set([...before, ...operands])]
      : before.filter((item) => !operands.includes(item))
  return after.join(',')
}

const ALL_RESET = Object.fromEntries([...RULES.keys()].map((name) => [name, null]))

const NO_EFFECT = 'Aether stores this setting, but it has no effect.'

const ONLY_TOPICS = {
  errorCode: ERROR.invalidRequest,
  errorMessage:
    'only topics can be configured; other settings are in [services.messaging] of the blueprint',
}
