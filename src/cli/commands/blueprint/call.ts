import { text } from 'node:stream/consumers'
import { callMethod } from '../../../api-types/calls.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { parseJson } from '../../../base/json.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { targetOf } from '../../../client/api.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

/**
 * Runs `aether call`, which calls a method of a slice or service, and prints the result as JSON.
 */
export async function call(
  service: string,
  method: string,
  inputArgument: string | undefined,
  { server, environment }: Session,
): CommandOutcome {
  const input = inputArgument === '-' ? await text(environment.stdin) : inputArgument
  if (input !== undefined && parseJson(input) === undefined) {
    const example = `Example: aether call ${shellWord(service)} ${shellWord(method)} '{"item":"book"}'`
    return err(badUsage(`the input is not JSON: ${input.slice(0, INPUT_PREVIEW_LENGTH)}`, example))
  }
  const target = targetOf(callMethod, { params: { method: `${service}/${method}` } })
  const response = await server.request('POST', target, Buffer.from(input ?? ''))
  if (!response.ok) return err(callFailure(service, method, response.error))
  return ok({ data: undefined, text: formatResult(response.value) })
}

function callFailure(service: string, method: string, failure: Failure): Failure {
  if (failure.kind !== 'refused') return failure
  // Drop the request URL from the message. The user typed only a service and a method name.
  const detail = failure.problem?.detail ?? failure.message
  const message = `${service}.${method}: ${detail}`
  if (failure.cause !== 'forbidden') return { ...failure, message }
  // The advice is about the token, which only the node and the repository check. Drop it if another
  // service denied the call by its own rules.
  const isTokenDenied = service === ARTIFACT_REPO || failure.problem?.needed !== undefined
  return { ...failure, message, next: isTokenDenied ? failure.next : undefined }
}

function formatResult(value: unknown): string {
  return value === undefined ? '' : JSON.stringify(value, null, 2)
}

const INPUT_PREVIEW_LENGTH = 100
