const { FLAGS_URL = '', FLAGS_TOKEN = '' } = process.env

/** An application needs no library for the flags: the variables say where they are. */
async function showPrices(): Promise<Response> {
  const answer = await fetch(FLAGS_URL, { headers: { Authorization: `Bearer ${FLAGS_TOKEN}` } })
  if (!answer.ok) return new Response('the flags are unavailable\n', { status: 503 })
  const flags = (await answer.json()) as Readonly<Record<string, boolean>>
  return new Response(flags['sale'] ? 'everything at half price\n' : 'regular prices\n')
}

export { showPrices as fetch }
