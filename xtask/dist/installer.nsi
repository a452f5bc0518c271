; The per-user Windows installer. It needs no administrator, and never touches the data directory.
; Define VERSION, FILES (the folder to install) and OUTPUT.
Target amd64-unicode
RequestExecutionLevel user
ManifestDPIAware true
SetCompressor /SOLID lzma
SetCompressorDictSize 64

!include LogicLib.nsh

!define UNINSTALL_KEY "Software\Microsoft\Windows\CurrentVersion\Uninstall\OurSpace"

Name OurSpace
OutFile "${OUTPUT}"
Icon "${FILES}/ourspace.ico"
UninstallIcon "${FILES}/ourspace.ico"
InstallDir "$LOCALAPPDATA\Programs\OurSpace"
InstallDirRegKey HKCU "${UNINSTALL_KEY}" InstallLocation
AutoCloseWindow true
AllowSkipFiles off
UninstallText "This removes the program. Your account, posts and messages stay in $LOCALAPPDATA\ourspace."

Page instfiles
UninstPage uninstConfirm
UninstPage instfiles

; Windows cannot delete a running program, and processes end shortly after `stop` returns.
!macro WaitForExit program
  StrCpy $1 0
  ${DoWhile} ${FileExists} "$INSTDIR\${program}"
    ClearErrors
    FileOpen $2 "$INSTDIR\${program}" a
    ${IfNot} ${Errors}
      FileClose $2
      ${Break}
    ${EndIf}
    IntOp $1 $1 + 1
    ${If} $1 > 150
      Abort "OurSpace is still running. End ${program} in Task Manager, and try again."
    ${EndIf}
    Sleep 100
  ${Loop}
!macroend

!macro Stop
  ExecWait '"$INSTDIR\ourspacew.exe" stop'
  !insertmacro WaitForExit ourspace.exe
  !insertmacro WaitForExit ourspacew.exe
!macroend

Section
  ; An upgrade keeps the user's choice about starting at login.
  StrCpy $0 "service install"
  ${If} ${FileExists} "$INSTDIR\ourspace.exe"
    StrCpy $0 "open --no-browser"
    !insertmacro Stop
  ${EndIf}

  SetOutPath "$INSTDIR"
  File /r "${FILES}/*"
  WriteUninstaller "$INSTDIR\uninstall.exe"
  WriteRegStr HKCU "Software\Classes\ourspace" "" "URL:OurSpace"
  WriteRegStr HKCU "Software\Classes\ourspace" "URL Protocol" ""
  WriteRegStr HKCU "Software\Classes\ourspace\shell\open\command" "" '"$INSTDIR\ourspacew.exe" open --handle "%1"'
  WriteRegStr HKCU "${UNINSTALL_KEY}" DisplayName OurSpace
  WriteRegStr HKCU "${UNINSTALL_KEY}" DisplayVersion "${VERSION}"
  WriteRegStr HKCU "${UNINSTALL_KEY}" DisplayIcon "$INSTDIR\ourspace.ico"
  WriteRegStr HKCU "${UNINSTALL_KEY}" InstallLocation "$INSTDIR"
  WriteRegStr HKCU "${UNINSTALL_KEY}" UninstallString '"$INSTDIR\uninstall.exe"'
  WriteRegDWORD HKCU "${UNINSTALL_KEY}" NoModify 1
  WriteRegDWORD HKCU "${UNINSTALL_KEY}" NoRepair 1

  ; The working directory of the shortcut. A browser that inherits it would keep it from being removed.
  SetOutPath "$PROFILE"
  CreateShortcut "$SMPROGRAMS\OurSpace.lnk" "$INSTDIR\ourspacew.exe" open "$INSTDIR\ourspace.ico"
  ExecWait '"$INSTDIR\ourspacew.exe" $0'
  ${IfNot} ${Silent}
    Exec '"$INSTDIR\ourspacew.exe" open'
  ${EndIf}
SectionEnd

Section Uninstall
  ExecWait '"$INSTDIR\ourspacew.exe" service uninstall'
  !insertmacro Stop
  Delete "$SMPROGRAMS\OurSpace.lnk"
  Delete "$INSTDIR\ourspace.exe"
  Delete "$INSTDIR\ourspacew.exe"
  Delete "$INSTDIR\git-remote-gittorrent.exe"
  Delete "$INSTDIR\ourspace.ico"
  Delete "$INSTDIR\LICENSE-MIT"
  Delete "$INSTDIR\LICENSE-APACHE"
  Delete "$INSTDIR\uninstall.exe"
  RMDir /r "$INSTDIR\webapp"
  RMDir "$INSTDIR"
  DeleteRegKey HKCU "Software\Classes\ourspace"
  DeleteRegKey HKCU "${UNINSTALL_KEY}"
SectionEnd
