using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using OrleansGeo.Cli.Commands;

namespace OrleansGeo.Cli;

/// <summary>geo: the command line client of a running cluster.</summary>
internal static partial class GeoCli
{
    public const string Name = "geo";

    private const int BrokenPipe = 32; // EPIPE on Linux and macOS.

    // Keys and values may begin with '@', which would otherwise name a file with arguments.
    private static readonly ParserConfiguration s_parser = new() { ResponseFileTokenReplacer = null };

    // The rest of a URL or a connection string that may have a password.
    [GeneratedRegex("(?<=postgres(ql)?://|password *=).*(?=')", RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase, 1_000)]
    private static partial Regex Secret { get; }

    /// <summary>Creates all commands.</summary>
    public static Command Make(CliHost host)
    {
        var cli = new CommandFactory(host);
        var root = new Command(Name, "The command line client of OrleansGeo, a multi-region database.")
        {
            DatabaseCommands.Make(cli), TableCommands.Make(cli), RowCommands.Make(cli), ScanCommand.Make(cli), TransactionCommand.Make(cli),
            CountCommand.Make(cli), SqlCommand.Make(cli),
            StatisticsCommands.Statements(cli), StatisticsCommands.Advice(cli), StatisticsCommands.Sizes(cli),
            ImportCommand.Make(cli), ExportCommand.Make(cli), OperationCommands.Make(cli), ClusterCommands.Nodes(cli),
            ClusterCommands.Ranges(cli), ClusterCommands.Survival(cli), ExplainCommand.Make(cli), WatchCommand.Make(cli),
            ChangesCommand.Make(cli), TenantCommands.Make(cli),
            VerifyReplicasCommand.Make(cli),
            SessionCommands.Make(cli),
            BackupCommands.Make(cli), MoveCommand.Make(cli),
            StatusCommands.Status(cli), StatusCommands.DebugBundle(cli),
            ProfileCommands.Make(cli, host), CompletionCommands.Make(cli), CompletionCommands.Complete(cli, host),
        };
        root.Add(new HelpOption());
        root.Add(new VersionOption());
        cli.Options.AddTo(root);
        return root;
    }

    /// <summary>Runs a command and returns its exit code.</summary>
    public static async Task<int> RunAsync(IReadOnlyList<string> args, CliHost host, CancellationToken cancellation = default)
    {
        try
        {
            var code = await ExecuteAsync(args, host, cancellation);
            await host.Output.FlushAsync(CancellationToken.None);
            return code;
        }
        catch (IOException failed)
        {
            // The next command of a pipe has ended, as in "geo export shop.users | head". This is not an error.
            if (failed.HResult != BrokenPipe)
            {
                host.Error.WriteLine($"{Name}: {failed.Message}");
            }

            return ExitCodes.Failed;
        }
    }

    private static async Task<int> ExecuteAsync(IReadOnlyList<string> args, CliHost host, CancellationToken cancellation)
    {
        try
        {
            var root = Make(host);
            var parsed = root.Parse(args, s_parser);
            if (parsed.Action is ParseErrorAction)
            {
                return await RefuseAsync(root, parsed, args, host);
            }

            return await parsed.InvokeAsync(
                new() { Output = host.Output, Error = host.Error, EnableDefaultExceptionHandler = false }, cancellation);
        }
        catch (CommandFailedException failed)
        {
            await host.Output.FlushAsync(CancellationToken.None);
            host.Error.WriteLine($"{Name}: {failed.Message}");
            if (failed.Next is { } next)
            {
                host.Error.WriteLine($"next: {next}");
            }

            if (failed is { IsTemporary: true, Code: ExitCodes.Failed })
            {
                host.Error.WriteLine("This may work in a moment. Try again.");
            }

            return failed.Code;
        }
        catch (OperationCanceledException)
        {
            return ExitCodes.Interrupted;
        }
    }

    private static async Task<int> RefuseAsync(Command root, ParseResult parsed, IReadOnlyList<string> args, CliHost host)
    {
        var command = parsed.CommandResult.Command;
        if (command.Subcommands.Count > 0 && command.Action is null && parsed.UnmatchedTokens.Count == 0)
        {
            await root.Parse([.. args, "--help"], s_parser).InvokeAsync(new() { Output = args.Count == 0 ? host.Output : host.Error });
            return args.Count == 0 ? ExitCodes.Done : ExitCodes.Usage;
        }

        // An unknown command also lacks a known one.
        foreach (var error in parsed.UnmatchedTokens.Count > 0 ? parsed.Errors.TakeLast(1) : parsed.Errors)
        {
            host.Error.WriteLine(error.SymbolResult is ArgumentResult { Tokens: [], Parent: CommandResult, Argument: var missing }
                ? $"{Name}: {missing.Name} is missing: {missing.Description}"
                : $"{Name}: {Secret.Replace(error.Message, "…")}");
        }

        host.Error.WriteLine($"next: {PathOf(parsed.CommandResult)} --help");
        return ExitCodes.Usage;
    }

    private static string PathOf(CommandResult command) =>
        command.Parent is CommandResult parent ? $"{PathOf(parent)} {command.Command.Name}" : command.Command.Name;
}
