import { createSignInLink } from '../../../api-types/tokens.ts'
import { ok } from '../../../base/result.ts'
import { SIGN_IN_LINK_MINUTES, signInLink } from '../../../base/sign-in-link.ts'
import { callApi } from '../../../client/api.ts'
import { fetchPublicUrl } from '../../../client/public-url.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Implements `aether console`. Only the link goes to stdout, so that scripts can open it. */
export async function consoleLink({ server, environment, json }: Session): CommandOutcome {
  const created = await callApi(server, createSignInLink)
  if (!created.ok) return created
  const { code, expiresMs } = created.value
  const link = signInLink(await fetchPublicUrl(server), code)
  const note = `This link signs a browser in as an administrator. It works once, within ${SIGN_IN_LINK_MINUTES} minutes:\n`
  if (!json) environment.stderr.write(note)
  return ok({ data: { link, expiresMs }, text: link })
}
