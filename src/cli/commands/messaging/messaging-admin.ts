import { buffer } from 'node:stream/consumers'
import type { Infer } from '../../../api-types/endpoint.ts'
import {
  deleteDestination,
  getDestination,
  listDeadLetters,
  listDestinations,
  MESSAGING,
  type MessagingKind,
  redriveDeadLetters,
  type StoredMessage,
  sendMessages,
  tailMessages,
} from '../../../api-types/messaging.ts'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { decodeUserText } from '../../../base/user-text.ts'
import { badUsage } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

export type KindFlag = { readonly kind?: Infer<typeof MessagingKind> }
export type TailFlags = KindFlag & { readonly count: number; readonly follow?: true }
export type SendFlags = KindFlag & { readonly key?: string }
export type SubscriptionFlags = KindFlag & { readonly subscription?: string }

/** Implements `aether messaging list`. */
export async function list(session: Session): CommandOutcome {
  const listed = await callAdmin(session, MESSAGING, listDestinations, {})
  if (!listed.ok) return listed
  const { destinations, unavailable, warnings = [] } = listed.value
  const rows = destinations.map(({ blueprint, name, kind, depth, lag, deadLetters, sizeBytes }) => {
    const figures = [depth, lag, deadLetters].map(String)
    return [`${blueprint}/${name}`, kind, ...figures, showBytes(sizeBytes)]
  })
  const table = plainTable(['name', 'kind', 'depth', 'lag', 'dead letters', 'size'], rows)
  const lines = unavailable.map((name) => `The messages of ${name} are currently unavailable.`)
  lines.push(...warnings.map((warning) => plain(warning)))
  if (rows.length > 0) lines.unshift(table)
  return ok({ data: listed.value, text: lines.join('\n') || 'No queues, topics or streams yet.' })
}

/** Implements `aether messaging stats`. */
export async function stats(name: string, flags: KindFlag, session: Session): CommandOutcome {
  const found = await callAdmin(session, MESSAGING, getDestination, { name, ...flags })
  if (!found.ok) return found
  const { blueprint, kind, depth, sizeBytes, offsets, consumers, config } = found.value
  const title = `The ${kind} ${blueprint}/${found.value.name}`
  const partitions = offsets.map(({ startOffset, endOffset, sizeBytes }, index) => {
    return [`${index}`, `${startOffset}`, `${endOffset}`, showBytes(sizeBytes)]
  })
  const consumerRows = consumers.map(({ name, blueprint, lag, inFlight, deadLetters }) => {
    return [name || '-', blueprint, ...[lag, inFlight, deadLetters].map(String)]
  })
  const consumerHeading = { queue: 'consumers', topic: 'subscription', stream: 'group' }[kind]
  const sections = [
    `${title} has ${showCount(depth, 'message')} in ${showBytes(sizeBytes)}.`,
    consumerRows.length === 0
      ? 'It has no consumers yet.'
      : plainTable(
          [consumerHeading, 'blueprint', 'lag', 'in flight', 'dead letters'],
          consumerRows,
        ),
  ]
  if (kind === 'stream') {
    sections.push(plainTable(['partition', 'first offset', 'next offset', 'size'], partitions))
    sections.push(plainTable(['setting', 'value'], Object.entries(config)))
  }
  return ok({ data: found.value, text: sections.join('\n\n') })
}

/** Implements `aether messaging tail`. With `--follow --json`, prints one JSON line per message. */
export async function tail(name: string, flags: TailFlags, session: Session): CommandOutcome {
  const { follow, ...input } = flags
  let batch = await callAdmin(session, MESSAGING, tailMessages, { name, ...input })
  if (batch.ok && !follow) {
    const { messages } = batch.value
    return ok({
      data: { messages },
      text: messages.map(formatMessage).join('\n') || 'It is empty.',
    })
  }
  while (batch.ok) {
    const { messages, next: from } = batch.value
    const lines = messages.map((message) =>
      session.json ? JSON.stringify(message) : formatMessage(message),
    )
    const text = lines.map((line) => `${line}\n`).join('')
    await new Promise((resolve) => session.environment.stdout.write(text, resolve))
    batch = await callAdmin(session, MESSAGING, tailMessages, { name, ...input, from })
  }
  return batch
}

/** Implements `aether messaging send`. Reads the message from stdin if `argument` is undefined. */
export async function send(
  name: string,
  argument: string | undefined,
  flags: SendFlags,
  session: Session,
): CommandOutcome {
  const { stdin } = session.environment
  if (argument === undefined && stdin.isTTY) {
    return err(badUsage('the message is missing', 'Pass the message after the name, or on stdin.'))
  }
  const value = argument ?? decodeUserText(await buffer(stdin)).replace(/\r?\n$/, '')
  const sent = await callAdmin(session, MESSAGING, sendMessages, { name, value, ...flags })
  if (!sent.ok) return sent
  const { partition, offset } = sent.value
  const text = `Sent to ${sent.value.name}: partition ${partition}, offset ${offset}.`
  return ok({ data: sent.value, text })
}

/** Implements `aether messaging dead-letters`. */
export async function deadLetters(
  name: string,
  flags: SubscriptionFlags,
  session: Session,
): CommandOutcome {
  const found = await callAdmin(session, MESSAGING, listDeadLetters, { name, ...flags })
  if (!found.ok) return found
  const lines = found.value.messages.map(({ subscription, error, ...message }) => {
    const reason = subscription ? `${subscription}: ${error}` : error
    return `${formatMessage(message)}\n  ${plain(reason)}`
  })
  return ok({ data: found.value, text: lines.join('\n') || 'There are no dead letters.' })
}

/** Implements `aether messaging redrive`, which delivers dead letters again. */
export async function redrive(
  name: string,
  { kind, subscription }: SubscriptionFlags,
  session: Session,
): CommandOutcome {
  if (kind === 'stream') return err(badUsage('a stream has no dead letters'))
  const input = { name, kind, subscription }
  const response = await callAdmin(session, MESSAGING, redriveDeadLetters, input)
  if (!response.ok) return response
  const text = `Delivering ${showCount(response.value.count, 'dead letter')} of ${response.value.name} again.`
  return ok({ data: response.value, text })
}

/** Implements `aether messaging delete`. */
export async function remove(name: string, flags: KindFlag, session: Session): CommandOutcome {
  const response = await callAdmin(session, MESSAGING, deleteDestination, { name, ...flags })
  return response.ok
    ? ok({ data: response.value, text: `Deleted ${response.value.name}.` })
    : response
}

function formatMessage(message: Infer<typeof StoredMessage>): string {
  const { timestampMs, partition, offset, key, value, encoding } = message
  const fields = [
    // `toJSON` returns null for a timestamp outside the range of `Date`.
    new Date(timestampMs).toJSON() ?? `${timestampMs}`,
    `${partition}:${offset}`,
    encoding && `(${encoding})`,
    key !== undefined && `key=${key}`,
    value ?? '(null)',
  ]
  return plain(fields.filter(Boolean).join('  '))
}
