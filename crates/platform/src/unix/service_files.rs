//! The text of service files. Both restart the node after a crash, but not after `ourspace stop`.

use quick_xml::escape::escape;

use crate::types::Autostart;

/// A unit, as in systemd.service(5).
pub(super) fn unit(service: &Autostart) -> String {
    let command: Vec<String> = service.command.iter().map(|word| quoted(word)).collect();
    let variables = service.environment.iter();
    let variables = variables
        .map(|(name, value)| format!("Environment={}\n", quoted(&format!("{name}={value}"))));
    // The colon turns off the expansion of `$`. With `mixed`, the node stops its helpers itself.
    format!(
        "[Unit]\nDescription=OurSpace\n\n\
         [Service]\nExecStart=:{}\n{}Restart=on-failure\nRestartSec=5\n\
         RestartPreventExitStatus=2\nKillMode=mixed\n\n\
         [Install]\nWantedBy=default.target\n",
        command.join(" "),
        variables.collect::<String>(),
    )
}

/// One word, as in systemd.syntax(7).
fn quoted(word: &str) -> String {
    let escaped = word.chars().map(|c| match c {
        '%' => "%%".to_owned(),
        '"' | '\\' | '\0'..='\x1f' => format!("\\x{:02x}", u32::from(c)),
        c => c.to_string(),
    });
    format!("\"{}\"", escaped.collect::<String>())
}

/// A property list, as in launchd.plist(5).
pub(super) fn plist(service: &Autostart) -> String {
    let string = |text: &String| format!("<string>{}</string>", escape(text));
    let variables = service.environment.iter();
    let variables = variables.map(|(name, value)| format!("<key>{name}</key>{}", string(value)));
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<plist version=\"1.0\"><dict>\n\
         <key>Label</key>{}\n\
         <key>ProgramArguments</key><array>{}</array>\n\
         <key>EnvironmentVariables</key><dict>{}</dict>\n\
         <key>RunAtLoad</key><true/>\n\
         <key>KeepAlive</key><dict><key>SuccessfulExit</key><false/></dict>\n\
         </dict></plist>\n",
        string(&service.name),
        service.command.iter().map(string).collect::<String>(),
        variables.collect::<String>(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_stays_one_argument() {
        let service = Autostart {
            name: "ourspace".to_owned(),
            command: vec!["/bin/ourspace".to_owned(), "a \"b\"\n%h <&>".to_owned()],
            environment: Vec::new(),
        };
        assert!(unit(&service).contains(r#"ExecStart=:"/bin/ourspace" "a \x22b\x22\x0a%%h <&>""#));
        assert!(
            plist(&service).contains("<string>a &quot;b&quot;\n%h &lt;&amp;&gt;</string></array>")
        );
    }
}
