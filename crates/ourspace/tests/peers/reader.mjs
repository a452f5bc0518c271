// The page that checks a feed in anybody's browser: as it is given, and behind a host that alters one byte of
// something. Before that, its checks say of every test vector what the specification says. Prints
// {vectors, barriers, genuine, altered}. The argument is the job as JSON: {modules, site, scripts, vectors}.
import { createRequire } from 'node:module'
import { createServer } from 'node:http'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const job = JSON.parse(process.argv.at(-1))
const require = createRequire(join(job.modules, 'x.js'))
const { chromium } = require('playwright-core')
const { verify, Refused, text } = await import(pathToFileURL(join(job.scripts, 'verify.js')))

const vectors = []
for (const { name, input, verdict, decoded } of JSON.parse(readFileSync(job.vectors)).vectors) {
  let found = 'valid'
  try {
    const record = verify(new Uint8Array(Buffer.from(input.bytes, 'hex')), input.now, input.highest_epoch)
    if (record.signer !== decoded?.signer || text(record.root) !== decoded.root) found = 'other fields'
  } catch (error) {
    found = error instanceof Refused ? error.message : error.stack
  }
  if (found !== verdict) vectors.push([name, verdict, found])
}

// A host that flips a bit in the middle of whatever has this in its path, and in its blocks.
let alters = null
const host = createServer(async (request, response) => {
  const answer = await fetch(new URL(request.url, job.site))
  const bytes = new Uint8Array(await answer.arrayBuffer())
  if (alters?.test(request.url)) bytes[bytes.length >> 1] ^= 1
  response.writeHead(answer.status, { 'content-type': answer.headers.get('content-type') ?? '' })
  response.end(bytes)
})
await new Promise((done) => host.listen(0, '127.0.0.1', done))
const page = `http://127.0.0.1:${host.address().port}/.well-known/ourspace/reader/`

const AXE = readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8')
const barriers = []
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium-headless-shell', args: ['--disable-gpu'] })
const state = async (change) => {
  alters = change
  const tab = await browser.newPage()
  tab.setDefaultTimeout(30_000)
  await tab.goto(page)
  const state = tab.locator('#state.genuine, #state.altered')
  await state.waitFor()
  const said = [await state.getAttribute('class')]
  if (said[0] === 'genuine') {
    await tab.waitForFunction(() => document.querySelector('#face')?.naturalWidth > 0)
    // Pictures are checked when they come into view.
    await tab.evaluate(() => document.querySelector('article').scrollIntoView())
    await tab.waitForFunction(() => document.querySelector('article img[src], article .altered'))
    await tab.evaluate(AXE)
    const { violations } = await tab.evaluate(() => axe.run())
    for (const one of violations) barriers.push(`${one.id}: ${one.nodes[0].html.slice(0, 200)}`)
    said.push(await tab.locator('article img[src]').count(), await tab.locator('article').allTextContents())
    said.push(await tab.locator('#counts:not(:empty)').textContent())
  }
  await tab.close()
  return said
}
const genuine = await state(null)
const altered = {
  record: await state(/record\.cbor$/),
  feed: await state(/feed\.json$|blocks/),
  picture: await state(/\.webp$|blocks\/bafkrei/)
}
// Sound is checked when somebody wants it.
alters = /\.wav$|blocks\/bafkrei/
const tab = await browser.newPage()
await tab.goto(page)
await tab.click('article button')
altered.sound = await tab.locator('article', { hasText: 'A tone' }).locator('audio, .altered').getAttribute('class')
await browser.close()
host.close()
console.log(JSON.stringify({ vectors, barriers, genuine, altered }))
