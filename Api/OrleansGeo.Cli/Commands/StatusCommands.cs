using System.CommandLine;
using System.Globalization;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Cli.Status;

namespace OrleansGeo.Cli.Commands;

/// <summary>Commands for finding out what is wrong with a cluster.</summary>
internal static class StatusCommands
{
    /// <summary>Creates <c>geo status</c>.</summary>
    public static Command Status(CommandFactory cli) => cli.New(
        "status",
        $"show what is wrong, and the state of the cluster, on one screen; exits with {ExitCodes.Warning} after a warning and with "
        + $"{ExitCodes.Critical} if data is unavailable or replicas differ",
        static async session =>
        {
            var reply = await session.AnswerAsync(RestRequest.Get(RestPath.Of("status")), StatusScreen.Print);
            session.ExitCode = reply?.Json.Text("state") switch
            {
                null or "ok" => ExitCodes.Done,
                "warning" => ExitCodes.Warning,
                _ => ExitCodes.Critical,
            };
        });

    /// <summary>Creates <c>geo debug-bundle</c>.</summary>
    public static Command DebugBundle(CommandFactory cli)
    {
        var file = new Argument<string?>("FILE")
        {
            Description = "the ZIP archive to create; by default geo-debug-TIME.zip",
            Arity = ArgumentArity.ZeroOrOne,
        };
        return cli.New("debug-bundle", "collect the state of all nodes into one archive, without rows and secrets", session =>
        {
            var time = session.Host.Time.GetUtcNow().ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);
            if (session.IsCurl)
            {
                throw CommandFailedException.Usage("debug-bundle removes data from the answers, so it cannot be printed with --curl");
            }

            return WriteBundleAsync(session, session.Get(file) ?? $"geo-debug-{time}.zip");
        }, file);
    }

    private static async Task WriteBundleAsync(CliSession session, string path)
    {
        var archive = Create(path);
        ImmutableArray<MissingPart> missing;
        try
        {
            await using (archive)
            {
                missing = await BundleWriter.WriteAsync(archive, await new BundleCollector(session).CollectAsync(), session);
            }
        }
        catch
        {
            File.Delete(path);
            throw;
        }

        foreach (var same in missing.GroupBy(static part => part.Reason))
        {
            session.WriteMessage($"Not collected: {AmountText.Some(same.Select(static part => part.Name))}: {same.Key}.");
        }

        session.Output.WriteLine(session.IsJson ? JsonText.Object(("file", path), ("missing", missing.Select(MissingPart.Json))) : path);
    }

    private static FileStream Create(string path)
    {
        try
        {
            return new(path, FileMode.CreateNew, FileAccess.Write);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw CommandFailedException.Usage(
                Path.Exists(path) ? $"{path} exists already; name another file" : $"'{path}' cannot be created: {failed.Message}");
        }
    }
}
