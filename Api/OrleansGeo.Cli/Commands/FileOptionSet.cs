using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Files;

namespace OrleansGeo.Cli.Commands;

/// <summary>The options that say how to read a file: the parameter <c>dateOrder</c> of the REST interface is <c>--date-order</c>.</summary>
internal sealed class FileOptionSet
{
    private readonly Dictionary<string, Option> _options = ImportOptions.All.ToDictionary(static option => option.Name, Make);

    public IEnumerable<Option> All => _options.Values;

    /// <summary>Returns the given options. Throws <see cref="FileRefusedException"/> if one is wrong.</summary>
    public ImportOptions Of(CliSession session) => new(
        name => _options[name] is Option<bool> on ? session.Get(on) ? "true" : null : session.Get((Option<string?>)_options[name]),
        (name, value) => _options[name] is Option<bool> ? FlagOf(name) : $"{FlagOf(name)} {ShellWordOf(value)}");

    // A value in double quotes is one that a message repeats.
    private static string ShellWordOf(string value) =>
        value is ['"', .., '"'] || value.All(static c => char.IsLetterOrDigit(c) || "-_.,:/+".Contains(c))
            ? value
            : CurlCommand.Quote(value);

    private static string FlagOf(string name) => $"--{JsonNamingPolicy.KebabCaseLower.ConvertName(name)}";

    private static Option Make(ImportOption option) => option switch
    {
        { IsSwitch: true } => new Option<bool>(FlagOf(option.Name)) { Description = option.Description },
        { Words.IsEmpty: true } => new Option<string?>(FlagOf(option.Name)) { Description = option.Description, HelpName = "TEXT" },
        _ => CommandFactory.Choice(FlagOf(option.Name), option.Description, [.. option.Words]),
    };
}
