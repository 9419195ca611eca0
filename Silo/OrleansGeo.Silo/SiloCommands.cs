using System.CommandLine;
using System.CommandLine.Help;
using OrleansGeo.Api.Access;
using OrleansGeo.Demo;
using OrleansGeo.Silo.Deploy;
using OrleansGeo.Silo.Hooks;

namespace OrleansGeo.Silo;

/// <summary>The commands of geo-silo.</summary>
internal static class SiloCommands
{
    /// <summary>Creates all commands with their options.</summary>
    public static Command Make() => new("geo-silo", "a node of an OrleansGeo cluster")
    {
        CertificateCommand.Make(), DemoCommand.Make(), DevCommand.Make(), HookCommands.MakeRoll(), HookCommands.MakeShrink(),
        DeployCommand.Make(), InitCommand.Make(), KeyCommand.Make(), ReadmitCommand.Make(), RecoveryCommands.MakeRecover(),
        RecoveryCommands.MakeReport(), RunCommand.Make(), new HelpOption(), new VersionOption(),
    };
}
