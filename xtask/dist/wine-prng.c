/* bcryptprimitives.dll for Wine 8, which lacks it. Only tests use it; it is never shipped. */
#include <windows.h>
#include <ntsecapi.h>

__declspec(dllexport) BOOL WINAPI ProcessPrng(PBYTE data, SIZE_T length)
{
    return length <= MAXDWORD && RtlGenRandom(data, (ULONG)length);
}
