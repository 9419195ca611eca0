using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>The command and the option for how long a table keeps old versions.</summary>
internal static class KeepVersionsCommand
{
    /// <summary>Creates the option of <c>geo table create</c>.</summary>
    public static Option<long?> Option() => new("--keep-versions")
    {
        Description = "keep old versions of rows so long, from 10m to 365d; by default as long as the nodes are told",
        HelpName = "AGE",
        CustomParser = static result => AgeText.ParseSeconds(result, "--keep-versions"),
    };

    /// <summary>Returns the setting for a request; null for none.</summary>
    public static JsonText? JsonOf(long? seconds) => seconds is null ? null : JsonText.Object(("seconds", seconds));

    /// <summary>Describes the setting of a table in a response; empty if it has none.</summary>
    public static string Describe(JsonElement table) => table.Has("keepVersions")
        ? DurationText.Of(TimeSpan.FromSeconds(table.GetProperty("keepVersions").GetProperty("seconds").GetInt64()))
        : "";

    /// <summary>Creates <c>geo table keep-versions</c>.</summary>
    public static Command Make(CommandFactory cli)
    {
        var table = cli.Table();
        var age = new Argument<long?>("AGE")
        {
            Description = "the new time, from 10m to 365d; older versions are removed permanently",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = static result => AgeText.ParseSeconds(result, "AGE"),
        };
        var reset = new Option<bool>("--default") { Description = "use the setting of the nodes again" };
        return cli.New("keep-versions", "show or set how long a table keeps old versions of rows", session =>
        {
            var name = session.Get(table);
            var request = (JsonOf(session.Get(age)), session.Get(reset)) switch
            {
                (not null, true) => throw CommandFailedException.Usage("--default excludes AGE"),
                ({ } json, _) => RestRequest.Put(name.Path("keep-versions"), json),
                (_, true) => RestRequest.Delete(name.Path("keep-versions")),
                _ => RestRequest.Get(name.Path()),
            };
            return session.AnswerAsync(request, static (output, root) => output.WriteLine(Describe(root) is { Length: > 0 } time
                ? $"Old versions are kept for {time}."
                : "Old versions are kept for the --keep-versions-hours of the nodes."));
        }, table, age, reset);
    }
}
