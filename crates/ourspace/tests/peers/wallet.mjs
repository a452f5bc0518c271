// A wallet in the browser, which signs as MetaMask does: first it is locked, then its person says no, then it signs with
// another account, then with the right one. A further device joins, and is taken back. Prints {account, asleep, said, complaints}:
// the last are barriers (axe) on pages that one sees once.
// The argument is the job as JSON: {modules, app, further}.
import { createRequire } from 'node:module'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

const job = JSON.parse(process.argv.at(-1))
const require = createRequire(join(job.modules, 'x.js'))
const { chromium } = require('playwright-core')
const AXE = readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8')
const { generatePrivateKey, privateKeyToAccount } = require('viem/accounts')
// MetaMask's own check of a request is not among the exports of its package.
const controller = dirname(require.resolve('@metamask/signature-controller/package.json'))
const { validateTypedSignatureRequest } = require(join(controller, 'dist/utils/validation.cjs'))

const own = privateKeyToAccount(generatePrivateKey())
const other = privateKeyToAccount(generatePrivateKey())
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--disable-gpu'] })
// The rules for scripts are the app's own business; here axe has to get in.
const context = await browser.newContext({ bypassCSP: true, reducedMotion: 'reduce' })
const page = await context.newPage()
page.setDefaultTimeout(30_000)
const complaints = []
const look = async (what, page) => {
  for (const colorScheme of ['light', 'dark'])
    for (const width of [1280, 360]) {
      await page.emulateMedia({ colorScheme })
      await page.setViewportSize({ width, height: 800 })
      await page.evaluate(AXE)
      const { violations } = await page.evaluate(() => axe.run())
      for (const one of violations) complaints.push(`${what}: ${one.id}: ${one.nodes[0].html.slice(0, 200)}`)
      const wide = await page.evaluate(() => document.documentElement.scrollWidth > innerWidth)
      if (wide) complaints.push(`${what}: wider than a window of ${width}`)
    }
}
let signs = null
let unlocked = false
await page.exposeFunction('ask', async (method, params) => {
  if (!unlocked) return { error: { code: -32002, message: 'Already processing eth_requestAccounts.' } }
  if (method === 'eth_requestAccounts') return { result: [own.address] }
  if (job.textOnly && method === 'personal_sign') {
    if (!signs) return { error: { code: 4001, message: 'User rejected the request.' } }
    return { result: await signs.signMessage({ message: { raw: params[0] } }) }
  }
  if (job.textOnly || method !== 'eth_signTypedData_v4') return { error: { code: 4200, message: method } }
  validateTypedSignatureRequest({
    currentChainId: '0x1',
    internalAccounts: [own.address],
    messageData: { from: params[0], data: params[1] },
    request: { origin: new URL(job.app).origin },
    version: 'V4'
  })
  if (!signs) return { error: { code: 4001, message: 'User rejected the request.' } }
  const { domain, types, primaryType, message } = JSON.parse(params[1])
  delete types.EIP712Domain
  return { result: await signs.signTypedData({ domain, types, primaryType, message }) }
})
await page.addInitScript(() => {
  const provider = {
    request: async ({ method, params }) => {
      const { result, error } = await window.ask(method, params)
      if (error) throw error
      return result
    }
  }
  const info = { uuid: '1', name: 'Test Wallet', icon: 'data:,', rdns: 'org.example.wallet' }
  const announce = () => dispatchEvent(new CustomEvent('eip6963:announceProvider', { detail: Object.freeze({ info, provider }) }))
  addEventListener('eip6963:requestProvider', announce)
  announce()
})

const choose = async () => {
  await page.goto(new URL('/wallet', job.app).href)
  await page.fill('[name=name]', 'Ada')
  await page.check('[name=tor_only][value="0"]')
  await page.getByText('Test Wallet').click()
  await page.waitForSelector('[data-sign]')
  await page.check('[type=checkbox]')
}
await page.goto(job.app)
await page.goto(new URL('/finish', job.app).href)
await look('finish', page)
await page.goto(new URL('/wallet', job.app).href)
await page.getByText('Test Wallet').click()
const asleep = await page.textContent('#said:not(:empty)')
unlocked = true
await choose()
await look('sign', page)
await page.click('form .button')
await page.waitForFunction(() => document.querySelector('#said').textContent)
const said = [await page.textContent('#said')]
signs = other
await page.click('form .button')
said.push(await page.locator('[role=alert]').textContent())
await look('refused', page)
signs = own
await choose()
await page.click('form .button')
await page.waitForSelector('#composer')
await page.fill('#text', 'Signed once')
await page.click('#composer .send .button')
await page.locator('.post', { hasText: 'Signed once' }).waitFor()

// The wallet signs for another device, and against it.
const at = (path) => new URL(path, job.app).href
const further = await context.newPage()
further.setDefaultTimeout(30_000)
await further.goto(job.further)
await further.goto(new URL('/join', job.further).href)
await page.goto(at('/devices'))
await page.fill('textarea[name=device]', await further.textContent('code.link'))
await page.click('[value=add]')
await page.waitForSelector('[data-sign]')
await look('consent', page)
await page.click('[data-sign] .button')
await page.waitForSelector('code.link')
await look('answer', page)
await further.fill('[name=answer]', await page.locator('code.link').textContent())
await further.click('form .button')
await further.waitForSelector('#composer')
await page.goto(at('/devices'))
await page.click('[value=revoke]')
await page.click('[data-sign] .button')
await page.waitForURL(/devices$/)
await page.goto(at('/settings/apps'))
await page.fill('form[action="/tokens"] [name=name]', 'A program')
await page.click('form[action="/tokens"]:has([name=name]) button')
await page.waitForSelector('[data-copy]')
await look('token', page)
const stranger = await browser.newContext({ bypassCSP: true })
const locked = await stranger.newPage()
await locked.goto(at('/'))
await look('locked', locked)
await browser.close()
console.log(JSON.stringify({ account: own.address, asleep, said, complaints }))
