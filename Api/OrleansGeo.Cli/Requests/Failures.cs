namespace OrleansGeo.Cli.Requests;

/// <summary>Converts replies without success to the message, the advice and the exit code of a command.</summary>
internal static class Failures
{
    /// <summary>Returns a successful reply of a node, and throws for any other.</summary>
    public static RestReply Check(RestReply reply) => reply switch
    {
        { Status: >= 200 and < 300 } when reply.Content.Length == 0 || reply.MediaType == RestRequest.JsonType => reply,
        { Problem: { } problem } => throw Of(problem, reply.Request),
        { Status: 0, IsSent: true } => throw new CommandFailedException(
            ExitCodes.NoAnswer, $"the request was sent and may have taken effect, but no answer came from {reply.Body}"),
        { Status: 0 } => throw new CommandFailedException(
            ExitCodes.NoAnswer, $"no node answered. {reply.Body}", "geo profile list, or name a node with --url http://HOST:PORT"),
        _ => throw new CommandFailedException(
            ExitCodes.Failed,
            $"{reply.Node.GetLeftPart(UriPartial.Authority)} does not seem to be a node of OrleansGeo: it answered {reply.Status}"),
    };

    /// <summary>Returns the exception for a problem of a request, or of one write of a batch.</summary>
    public static CommandFailedException Of(RestProblem problem, RestRequest request) =>
        new(ExitCodes.Failed, PrintableText.Of(problem.Detail ?? ""), Next(problem.Code, request.Path))
        {
            Field = problem.Field,
            ProblemCode = problem.Code,
            IsTemporary = problem.IsRetryable,
        };

    /// <summary>Returns a name as one word of a command that a message advises.</summary>
    public static string WordOf(string name) => name.All(static c => char.IsLetterOrDigit(c) || c is '-' or '_' or '.' or '@')
        ? name
        : $"'{PrintableText.Of(name).Replace("'", @"'\''", StringComparison.Ordinal)}'";

    /// <summary>Returns the command that helps next, or null.</summary>
    private static string? Next(string? code, string path)
    {
        var (database, table) = Names(path);
        return code switch
        {
            "database-not-found" => "geo db list",
            "table-not-found" when database is null => "geo db list",
            "table-not-found" or "database-not-empty" => $"geo table list {WordOf(database ?? "")}",
            "row-not-found" => $"geo scan {WordOf($"{database}.{table}")}",
            "unknown-column" or "missing-column" or "wrong-type" or "wrong-key-length" or "unknown-index" or "index-not-found"
                when table is not null => $"geo table show {WordOf($"{database}.{table}")}",
            "index-not-ready" or "too-many-operations" or "operation-not-found" => "geo ops list",
            "unknown-region" or "node-not-found" or "region-unavailable" or "quorum-unavailable" => "geo nodes",
            "node-needed" or "goal-cannot-be-met" => "geo survival",
            "key-missing" or "key-unknown" or "key-expired" or "token-expired" => "set GEO_KEY, or give --key KEY",
            _ => null,
        };
    }

    // The path has the form /v1/databases/DATABASE/tables/TABLE/…
    private static (string? Database, string? Table) Names(string path)
    {
        var segments = path.Split('/', '?');
        return segments is not [_, _, "databases", var database, .. var below] ? (null, null)
            : (Uri.UnescapeDataString(database), below is ["tables", var table, ..] ? Uri.UnescapeDataString(table) : null);
    }
}
