import { openGroup } from '../model-based/upstreams/group.ts'

/** A group whose last member has published these POMs, by artifactId, in the groupId `g`. */
export async function open(poms, { members = ['central'], settings = {}, tool, hosting } = {}) {
  const server = members.at(-1)
  const group = await openGroup(['r', ...members], { [server]: settings }, hosting)
  const { network, clock, run } = group
  for (const [name, body] of Object.entries(poms)) {
    group.standIns.publish(server, `g:${name}`, '1', { body })
  }
  const take = (requests) =>
    requests
      .splice(0)
      .map(({ path }) => path.replace(/.*\/|-1\.pom|-1(?=\.)/g, ''))
      .sort()
  return {
    ...group,
    /** Requests a POM as a build does, and lets the guesses finish. */
    async build(name, principal?) {
      const response = await run(group.pom(`g:${name}`, '1', 'public', principal, tool))
      await run(clock.sleep(1_500))
      return response
    },
    guessed: () => take(network.guesses),
    requested: () => take(network.requests),
    failGuesses: (reply) =>
      network.faults.set(server, (_, isGuess) => (isGuess ? reply : undefined)),
    status: async () =>
      (await group.core().proxies.status()).value.find((it) => it.name === server),
  }
}

export const many = (prefix, length) => Array.from({ length }, (_, at) => `g:${prefix}${at}`)
