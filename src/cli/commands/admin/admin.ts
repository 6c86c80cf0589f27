import { text } from 'node:stream/consumers'
import * as z from 'zod/mini'
import {
  inputFromText,
  isRequired,
  listAdminMethods,
  propertiesOf,
} from '../../../api-types/admin.ts'
import { parseJson } from '../../../base/json.ts'
import { nearest } from '../../../base/nearest.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import type { JsonSchema } from '../../../slice/index.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

type MethodCall = {
  readonly service: string
  readonly method: string
  /** Fields written as `name=value`. They override `json`. */
  readonly fields: readonly string[]
  readonly json: string | undefined
}

/**
 * Runs `aether admin <service>`, which lists the methods with their input and description. Methods
 * that transfer files are omitted, because this command cannot call them.
 */
export async function listMethods(service: string, { server }: Session): CommandOutcome {
  const listed = await callApi(server, listAdminMethods, { params: { name: service } })
  if (!listed.ok) return listed
  const lines = listed.value.methods
    .filter(({ streams }) => streams === undefined)
    .flatMap(({ name, input, description, right }) => [
      [name, ...usageOf(input)].join(' '),
      `    ${description} (needs ${right})`,
    ])
  return ok({
    data: listed.value,
    text: lines.map(plain).join('\n') || `${service} has no admin methods.`,
  })
}

/** Runs `aether admin <service> <method> [fields...]`, and prints the result as JSON. */
export async function callMethod(call: MethodCall, session: Session): CommandOutcome {
  const { service, method, fields } = call
  const jsonInput = await readInput(call.json, session)
  if (!jsonInput.ok) return jsonInput
  const listed = await callApi(session.server, listAdminMethods, { params: { name: service } })
  if (!listed.ok) return listed
  const names = listed.value.methods.map(({ name }) => name)
  const info = listed.value.methods.find(({ name }) => name === method)
  if (info === undefined) {
    const suggestion = nearest(method, names)
    const next = suggestion
      ? `Did you mean ${suggestion}?`
      : `List them: aether admin ${shellWord(service)}`
    return err(badUsage(`${service} has no admin method "${method}"`, next))
  }
  if (info.streams !== undefined) {
    return err(badUsage(`${method} transfers a file, which this command does not support`))
  }
  const usage = plain(['Usage: aether admin', service, method, ...usageOf(info.input)].join(' '))
  const malformed = fields.find((field) => !field.includes('='))
  if (malformed !== undefined) return err(badUsage(`"${malformed}" is not name=value`, usage))
  const input = { ...jsonInput.value, ...inputFromText(info.input, fields.map(splitField)) }
  const spec = { name: method, input: JsonObject, output: z.unknown() }
  const result = await callAdmin(session, service, spec, input)
  if (!result.ok) {
    const { error } = result
    return err(error.statusCode === 400 ? { ...error, next: error.next ?? usage } : error)
  }
  const lines = JSON.stringify(result.value ?? {}, null, 2).split('\n')
  return ok({ data: result.value ?? {}, text: lines.map(plain).join('\n') })
}

const JsonObject = z.record(z.string(), z.unknown())

async function readInput(
  json: string | undefined,
  { environment }: Session,
): Promise<Result<object, Failure>> {
  const source = json === '-' ? await text(environment.stdin) : (json ?? '{}')
  const { data } = JsonObject.safeParse(parseJson(source))
  if (data !== undefined) return ok(data)
  return err(badUsage('--input is not a JSON object', 'Example: --input \'{"name":"central"}\''))
}

function splitField(field: string): [string, string] {
  const separator = field.indexOf('=')
  return [field.slice(0, separator), field.slice(separator + 1)]
}

function usageOf(input: JsonSchema): string[] {
  return Object.entries(propertiesOf(input)).map(([name, { type = 'value', enum: choices }]) => {
    const field = `${name}=<${Array.isArray(choices) ? choices.join('|') : type}>`
    return isRequired(input, name) ? field : `[${field}]`
  })
}
