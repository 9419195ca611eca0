using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;
using OrleansGeo.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>One run of a command: its options, its connection to the cluster, and its output.</summary>
internal sealed class CliSession(ParseResult parsed, GlobalOptions options, CliHost host, CancellationToken cancellation) : IDisposable
{
    private readonly Lazy<Target> _target = new(() => options.TargetOf(parsed));
    private readonly RetryPolicy _policy = new(TimeSpan.FromMinutes(1), host.Time);
    private NodeFailover? _nodes;

    public CliHost Host => host;

    public TextWriter Output => host.Output;

    /// <summary>The addresses that are given with <c>--url</c>.</summary>
    public ImmutableArray<string> GivenUrls => options.UrlsOf(parsed);

    /// <summary>The nodes to call, and the key.</summary>
    public Target Target => _target.Value;

    public bool IsJson { get; } = options.IsJson(parsed);

    /// <summary>True if requests are printed instead of sent.</summary>
    public bool IsCurl => options.IsCurl(parsed);

    public CancellationToken Cancellation => cancellation;

    /// <summary>The exit code if the command does not fail.</summary>
    public int ExitCode { get; set; } = ExitCodes.Done;

    /// <summary>Returns the value of an argument.</summary>
    public T Get<T>(Argument<T> argument) => parsed.GetValue(argument)!;

    /// <summary>Returns the value of an option.</summary>
    public T? Get<T>(Option<T> option) => parsed.GetValue(option);

    /// <summary>Prints a message for users to standard error, separate from the data.</summary>
    public void WriteMessage(string message) => host.Error.WriteLine(message);

    /// <summary>Asks a question on the terminal, and returns whether the answer is yes.</summary>
    public async Task<bool> ConfirmAsync(string question)
    {
        await host.Error.WriteAsync($"{question} [y/N] ");
        using var reader = new StreamReader(host.Input, leaveOpen: true);

        // A read of the terminal cannot be cancelled.
        var answer = await reader.ReadLineAsync(cancellation).AsTask().WaitAsync(cancellation);
        return answer?.Trim().ToUpperInvariant() is "Y" or "YES";
    }

    /// <summary>Sends a request, also with <c>--curl</c>. For what a command must know before it can make its own request.</summary>
    public async Task<RestReply> SendAsync(RestRequest request) => Failures.Check(await AttemptAsync(request));

    /// <summary>Sends a request of long work, and repeats it for up to a minute, such as during the loss of a region.</summary>
    public async Task<RestReply> RepeatAsync(RestRequest request) =>
        Failures.Check(await request.RepeatAsync(_policy, AttemptAsync, static reply => reply.RetryError, cancellation));

    /// <summary>
    /// Sends a request with a new idempotency key, so that it takes effect once. If its outcome is unknown, the request is repeated as by
    /// <see cref="RepeatAsync"/>. The user could not do that: another command has another key.
    /// </summary>
    public async Task<RestReply> SendOnceAsync(RestRequest request) => Failures.Check(await AttemptOnceAsync(request, cancellation));

    /// <summary>Does the same with another token, and returns the reply whatever that is.</summary>
    public async Task<RestReply> AttemptOnceAsync(RestRequest request, CancellationToken token)
    {
        var keyed = request.Repeatable();
        var first = await AttemptAsync(keyed, token);
        if (first is not ({ Status: 504 } or { Kind: ReplyKind.Unknown, Problem: null }))
        {
            return first;
        }

        var reason = first.Problem is { } problem ? Failures.Of(problem, request).Message : "no answer came from the node";
        WriteMessage($"{reason}; repeating the request for up to a minute.");
        var later = await keyed.RepeatAsync(_policy, again => AttemptAsync(again, token), static reply => reply.Error, token);
        return RetryPolicy.Settles(later.Error) || RetryPolicy.IsUnknown(later.Error) ? later : first;
    }

    /// <summary>
    /// Executes the request of a command: prints it with <c>--curl</c>; otherwise sends it and shows the response. Returns the response, or
    /// null if the request was only printed.
    /// </summary>
    public async Task<RestReply?> AnswerAsync(RestRequest request, Action<TextWriter, JsonElement>? print = null)
    {
        if (PrintsCurl(request))
        {
            return null;
        }

        var reply = await SendAsync(request);
        Show(reply, print);
        return reply;
    }

    /// <summary>Does the same for a request whose response has no content, and then prints a message.</summary>
    public async Task AnswerAsync(RestRequest request, string message)
    {
        if (await AnswerAsync(request) is not null)
        {
            WriteMessage(message);
        }
    }

    /// <summary>Does the same for a request that creates something, and repeats it while its outcome is unknown.</summary>
    public async Task CreateAsync(RestRequest request, Action<TextWriter, JsonElement> print)
    {
        if (!PrintsCurl(request))
        {
            Show(await SendOnceAsync(request), print);
        }
    }

    /// <summary>With <c>--curl</c>, prints the request and returns true.</summary>
    public bool PrintsCurl(RestRequest request)
    {
        if (IsCurl)
        {
            Output.WriteLine(CurlCommand.Of(request, _target.Value));
            return true;
        }

        return false;
    }

    /// <summary>Prints a response: unchanged with <c>-o json</c>, otherwise as text.</summary>
    public void Show(RestReply reply, Action<TextWriter, JsonElement>? print)
    {
        if (!IsJson)
        {
            print?.Invoke(Output, reply.Json);
        }
        else if (reply.Body.Length > 0)
        {
            Output.WriteLine(reply.Body);
        }

        if (options.IsVerbose(parsed))
        {
            WriteMessage(CostText.Of(reply));
        }
    }

    public void Dispose() => _nodes?.Dispose();

    /// <summary>Sends a request once, and returns its reply whatever that is.</summary>
    public Task<RestReply> AttemptAsync(RestRequest request) => AttemptAsync(request, cancellation);

    /// <summary>Does the same with another token.</summary>
    public Task<RestReply> AttemptAsync(RestRequest request, CancellationToken token) =>
        (_nodes ??= new(_target.Value)).SendAsync(request, token);
}
