using System.CommandLine;
using OrleansGeo.Grains;
using OrleansGeo.Silo;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>The commands and options of geo-silo.</summary>
public static class SiloOptions
{
    private static readonly Command[] s_commands = [.. SiloCommands.Make().Subcommands];

    /// <summary>The commands.</summary>
    public static IReadOnlySet<string> Commands { get; } = s_commands.Select(static command => command.Name).ToHashSet();

    /// <summary>All options, as <c>--name</c>.</summary>
    public static IReadOnlySet<string> All { get; } = Options.Select(static option => option.Name).ToHashSet();

    /// <summary>The environment variables that can replace options.</summary>
    public static IReadOnlySet<string> Variables { get; } = Options
        .Where(static option => option.Description!.Contains($"[{RunCommand.Variable(option.Name)}", StringComparison.Ordinal))
        .Select(static option => RunCommand.Variable(option.Name)).ToHashSet();

    /// <summary>The time that the process needs to stop, without the time to drain.</summary>
    public static double StopSeconds => GeoSiloBuilderExtensions.StopTimeMax.TotalSeconds;

    private static IEnumerable<Option> Options => s_commands.SelectMany(static command => command.Options);
}
