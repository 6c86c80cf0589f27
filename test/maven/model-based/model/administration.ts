/** What administrators decide. A restart, and a backup with its restore, only end take-backs. */
import { blockTargetOf } from '../universe.ts'
import { anyOf, type Outcome } from './outcome.ts'
import type { Site } from './site.ts'

export const ADMINISTRATION_RULES = {
  block(site: Site, step) {
    return audited(site, 'block', () => site.blocks.set(blockTargetOf(step), step))
  },

  unblockAll(site: Site) {
    return done(() => {
      for (const _ of site.blocks) site.log('admin', 'unblock')
      site.blocks.clear()
    })
  },

  removeClaim(site: Site, { target }) {
    if (!site.claims.has(target)) return anyOf(404)
    return audited(site, 'unclaim', () => site.claims.delete(target))
  },

  grant(site: Site, { grant }) {
    const key = JSON.stringify(grant)
    if (site.grants.has(key)) return anyOf('done')
    return audited(site, 'grant', () => site.grants.set(key, grant))
  },

  revokeGrants(site: Site, { subject }) {
    return done(() => dropGrants(site, subject))
  },

  /** A new token of the same name inherits no grants. */
  replaceToken(site: Site, { name }) {
    return done(() => dropGrants(site, `token:${name}`))
  },

  set(site: Site, { repository, settings }) {
    return done(() => Object.assign(site.repositories[repository], structuredClone(settings)))
  },

  /** A hosted repository that stays empty. */
  addRepository(site: Site, { name, joinsPublic }) {
    if (name in site.repositories) return anyOf(409)
    return done(() => {
      site.repositories[name] = {}
      if (joinsPublic) site.repositories.public.members.push(name)
    })
  },

  restart(site: Site, { privateGroups = site.privateGroups }) {
    return done(() => {
      site.privateGroups = privateGroups
      endTakeBacks(site)
    })
  },

  backUpAndRestore: (site: Site) =>
    done(() => {
      endTakeBacks(site)
      for (const stage of site.stages) if (stage.state === 'open') stage.state = 'dropped'
    }),
}

function done(effect: () => unknown): Outcome[] {
  return [{ answer: 'done', effect }]
}

function audited(site: Site, action: string, effect: () => unknown): Outcome[] {
  return done(() => {
    effect()
    site.log('admin', action)
  })
}

function endTakeBacks(site: Site): void {
  for (const file of site.files) file.canBeTakenBack = false
}

function dropGrants(site: Site, subject: string): void {
  for (const [key, grant] of site.grants) if (grant.subject === subject) site.grants.delete(key)
}
