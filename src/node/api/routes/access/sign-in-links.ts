import { createSignInLink, signInWithLink } from '../../../../api-types/tokens.ts'
import { err } from '../../../../base/result.ts'
import { SIGN_IN_LINK_MINUTES } from '../../../../base/sign-in-link.ts'
import type { AccessControl } from '../../../access/access-control.ts'
import { type ApiRefusal, clusterFailure, conflict } from '../../api-refusal.ts'
import { type Route, route } from '../../route.ts'

/** Returns the routes for the links that sign a browser in as an administrator. */
export function signInLinkRoutes({ signInLinks }: AccessControl): Route[] {
  return [
    route(createSignInLink, async ({ principal }) => {
      if (/^(?:user|trust):/.test(principal.name)) return err(NEEDS_CLUSTER_TOKEN)
      const created = await signInLinks.create(principal.name)
      return created.ok ? created : err(clusterFailure(created.error, 'Try again.'))
    }),

    route(signInWithLink, async ({ body: { code }, audit }) => {
      const redeemed = await signInLinks.redeem(code)
      if (redeemed.ok) {
        const { name, createdBy = 'aether' } = redeemed.value
        await audit(`token ${name} (admin, by a link)`, { by: createdBy })
        return redeemed
      }
      const { error } = redeemed
      const isInvalid = error.kind === 'invalid-link' || error.kind === 'name-taken'
      return err(isInvalid ? INVALID_LINK : clusterFailure(error, NEW_LINK))
    }),
  ]
}

/** The browser's token belongs to no account, so it would outlive a user's or a job's rights. */
const NEEDS_CLUSTER_TOKEN = conflict(
  'needs-cluster-token',
  'A user or a CI job cannot create a sign-in link.',
  'Open the console, and sign in with your account.',
)

const NEW_LINK = "For a new link, run on the server's machine: aether console"

const INVALID_LINK: ApiRefusal = {
  problem: {
    status: 403,
    title: 'Link not valid',
    kind: 'invalid-link',
    detail: `This link is not valid. A link works once, within ${SIGN_IN_LINK_MINUTES} minutes.`,
    next: NEW_LINK,
  },
}
