import { text } from 'node:stream/consumers'
import { callMethod } from '../../../api-types/calls.ts'
import { parseJson } from '../../../base/json.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { targetOf } from '../../../client/api.ts'
import { badUsage } from '../../../client/failure.ts'
import type { Outcome, Session } from '../../session/session.ts'

/**
 * `aether call place-order placeOrder '{"item":"book"}'`: calls a method of a slice or service, and
 * prints its result as JSON.
 */
export async function call(
  service: string,
  method: string,
  given: string | undefined,
  { server, environment }: Session,
): Outcome {
  const input = given === '-' ? await text(environment.stdin) : given
  if (input !== undefined && parseJson(input) === undefined) {
    const example = `Example: aether call ${shellWord(service)} ${shellWord(method)} '{"item":"book"}'`
    return err(badUsage(`the input is not JSON: ${input.slice(0, SHOWN_MAX)}`, example))
  }
  const target = targetOf(callMethod, { params: { method: `${service}/${method}` } })
  const answer = await server.ask('POST', target, Buffer.from(input ?? ''))
  if (!answer.ok) {
    const { error } = answer
    // The address of the request says nothing to people who have typed names.
    const message = error.message.replace(/ \(\d+ for POST [^ ]+\)$/, '')
    return err(
      error.kind === 'refused' ? { ...error, message: `${service}.${method}: ${message}` } : error,
    )
  }
  return ok({ data: undefined, text: printed(answer.value) })
}

function printed(value: unknown): string {
  return value === undefined ? '' : JSON.stringify(value, null, 2)
}

const SHOWN_MAX = 100
