import { addGrant, type JoinedWarnings, removeGrant } from '../api-types/grants.ts'
import { addBlock, removeBlock } from '../api-types/lifecycle.ts'
import {
  addRepository,
  changeRepository,
  RULES_FROM_CENTRAL,
  removeRepository,
} from '../api-types/repositories.ts'
import { addTrustRule, removeTrustRule } from '../api-types/trust.ts'
import { addWebhook, removeWebhook } from '../api-types/webhooks.ts'
import { err, ok, type Result } from '../base/result.ts'
import { callApi, callRepository } from '../client/api.ts'
import type { Caller } from '../client/caller.ts'
import type { Failure } from '../client/failure.ts'
import { headingOf } from './change-lines.ts'
import { resolveSecret } from './configuration.ts'
import type { Call, Change, SettingChanges } from './plan.ts'

export type ApplyResult = {
  /** Server warnings about settings that are probably unintended. */
  readonly warnings: readonly string[]
}

export type ApplyOutput = {
  readonly warn: (text: string) => void
  /** Receives the signing secret of each added webhook. The server returns it only once. */
  readonly onSecret: (webhook: string, secret: string) => void
}

type CallResponse = JoinedWarnings & {
  readonly name?: unknown
  readonly target?: unknown
  readonly grant?: unknown
  readonly warnings?: readonly string[] | undefined
}

/**
 * Applies the changes in order, and stops at the first failure. `futureSubjects` are grant subjects
 * that get their members after the changes, so a successful run omits each warning which says that
 * one of them matches nobody.
 */
export async function applyChanges(
  changes: readonly Change[],
  caller: Caller,
  { warn, onSecret }: ApplyOutput,
  futureSubjects: readonly string[] = [],
): Promise<Result<ApplyResult, Failure>> {
  const warnings = new Set<string>()
  const prematureWarnings = new Set<string>()
  for (const change of changes) {
    const { name } = change
    for (const call of change.calls) {
      const response = await send(name, call, caller)
      if (!response.ok) {
        // Print the warnings here, because the next run skips applied changes and would not repeat
        // them.
        for (const warning of warnings) warn(warning)
        return err(interruptionFailure(change, response.error))
      }
      const body = response.value
      if ('secret' in body) onSecret(name, String(body.secret))
      const subject = call.kind === 'grant' ? call.grant.subject : ''
      if (futureSubjects.includes(subject)) {
        for (const { kind, text } of body.warningParts ?? []) {
          warnings.add(text)
          if (kind === 'subject') prematureWarnings.add(text)
        }
      } else if (body.warning !== undefined) warnings.add(body.warning)
      for (const warning of body.warnings ?? []) warnings.add(`${name}: ${warning}`)
    }
  }
  const remaining = [...warnings].filter((warning) => !prematureWarnings.has(warning))
  return ok({ warnings: remaining })
}

function interruptionFailure(change: Change, cause: Failure): Failure {
  const retryAdvice = 'The earlier changes were applied. Run the command again to continue.'
  return {
    ...cause,
    message: `cannot ${headingOf(change)}: ${cause.message}`,
    next: cause.next === undefined ? retryAdvice : `${cause.next}\n  ${retryAdvice}`,
  }
}

/** Adds a repository without the rules that it would take from Central: the file decides. */
async function addExactly(name: string, settings: SettingChanges, { server }: Caller) {
  const added = await callRepository(server, addRepository, { name, ...settings })
  if (!added.ok) return added
  const taken = RULES_FROM_CENTRAL.filter((rule) => added.value[rule] && !settings[rule])
  if (taken.length === 0) return added
  const removals = Object.fromEntries(taken.map((rule) => [rule, null]))
  return callRepository(server, changeRepository, { name, settings: removals })
}

function send(name: string, call: Call, caller: Caller): Promise<Result<CallResponse, Failure>> {
  const { server, environment } = caller
  const withPassword = (settings: SettingChanges) => {
    const { password } = settings
    if (typeof password !== 'string') return settings
    return { ...settings, password: resolveSecret(password, environment.env) }
  }
  switch (call.kind) {
    case 'add-repository':
      return addExactly(name, withPassword(call.settings), caller)
    case 'set-repository':
    case 'set-cleanup':
      return callRepository(server, changeRepository, {
        name,
        settings: withPassword(call.settings),
        plan: call.kind === 'set-cleanup' ? call.plan : undefined,
      })
    case 'remove-repository':
      return callRepository(server, removeRepository, { name })
    case 'block':
      return callRepository(server, addBlock, { target: name, reason: call.reason })
    case 'unblock':
      return callRepository(server, removeBlock, { target: name })
    case 'grant':
      return callApi(server, addGrant, { body: call.grant })
    case 'revoke':
      return callApi(server, removeGrant, { query: call.grant })
    case 'trust': {
      const { allGroups, ...body } = call.rule
      return callApi(server, addTrustRule, { query: { 'all-groups': allGroups }, body })
    }
    case 'distrust':
      return callApi(server, removeTrustRule, { params: { name } })
    case 'add-webhook': {
      const url = resolveSecret(call.webhook.url, environment.env) ?? ''
      return callApi(server, addWebhook, { body: { ...call.webhook, name, url } })
    }
    case 'remove-webhook':
      return callApi(server, removeWebhook, { params: { name } })
  }
}
