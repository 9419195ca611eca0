using System.CommandLine;
using System.CommandLine.Completions;
using System.Globalization;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>Creates commands whose actions have a session with the cluster, and the arguments that many of them share.</summary>
internal sealed class CommandFactory(CliHost host)
{
    private static readonly TimeSpan s_completionTimeout = TimeSpan.FromSeconds(1);

    public GlobalOptions Options { get; } = new(host);

    /// <summary>Creates a command. Its symbols are arguments, options and further commands.</summary>
    public Command New(string name, string description, Func<CliSession, Task> run, params IEnumerable<Symbol> symbols)
    {
        var command = Group(name, description, symbols);
        command.SetAction(async (parsed, cancellation) =>
        {
            using var session = new CliSession(parsed, Options, host, cancellation);
            await run(session);
            await host.Output.FlushAsync(cancellation);
            return session.ExitCode;
        });
        return command;
    }

    /// <summary>Creates a command that only groups others.</summary>
    public static Command Group(string name, string description, params IEnumerable<Symbol> symbols)
    {
        var command = new Command(name, description);
        foreach (var symbol in symbols)
        {
            switch (symbol)
            {
                case Argument argument:
                    command.Add(argument);
                    break;
                case Option option:
                    command.Add(option);
                    break;
                default:
                    command.Add((Command)symbol);
                    break;
            }
        }

        return command;
    }

    /// <summary>Creates an option with a value, which the help shows under a name such as <c>FILE</c>.</summary>
    public static Option<T> Value<T>(string name, string valueName, string description) =>
        new(name) { Description = description, HelpName = valueName };

    /// <summary>Does the same for a text.</summary>
    public static Option<string?> Text(string name, string valueName, string description) => Value<string?>(name, valueName, description);

    /// <summary>Creates an option whose value is one of some words.</summary>
    public static Option<string?> Choice(string name, string description, params string[] words)
    {
        var option = new Option<string?>(name) { Description = description };
        option.AcceptOnlyFromAmong(words);
        return option;
    }

    /// <summary>Creates an option for a whole number.</summary>
    public static Option<int?> Number(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "N",
        CustomParser = result =>
        {
            if (int.TryParse(result.Tokens[0].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            {
                return number;
            }

            result.AddError($"{name} must be a whole number, not '{result.Tokens[0].Value}'.");
            return null;
        },
    };

    /// <summary>Creates an argument for a database.</summary>
    public Argument<string> Database()
    {
        // Without a name for the help, it would list the databases of the cluster.
        var database = new Argument<string>("DATABASE") { Description = "name of the database", HelpName = "DATABASE" };
        database.CompletionSources.Add(context => Names(context, database, static database => [database.Text("name")]));
        return database;
    }

    /// <summary>Creates an argument for a table.</summary>
    public Argument<TableName> Table()
    {
        var table = new Argument<TableName>("TABLE")
        {
            Description = "the table as DATABASE.TABLE, such as shop.users, or as DATABASE.SCHEMA.TABLE",
            HelpName = "TABLE",
            CustomParser = static result =>
            {
                if (TableName.Parse(result.Tokens[0].Value) is { } name)
                {
                    return name;
                }

                result.AddError($"a table has the form DATABASE.TABLE, such as shop.users; '{result.Tokens[0].Value}' has not.");
                return default;
            },
        };
        table.CompletionSources.Add(context => Names(
            context, table, static database => database.Items("tables").Select(name => $"{database.Text("name")}.{Cell.Of(name)}")));
        return table;
    }

    // Completion must never disturb typing: without an answer there are no names.
    private IEnumerable<CompletionItem> Names(
        CompletionContext context, Argument argument, Func<System.Text.Json.JsonElement, IEnumerable<string>> names)
    {
        if (context.ParseResult.GetResult(argument)?.Tokens is [var given, ..] && given.Value != context.WordToComplete)
        {
            return []; // The word belongs to a later argument.
        }

        try
        {
            using var timeout = new CancellationTokenSource(s_completionTimeout, host.Time);
            using var client = new NodeFailover(Options.TargetOf(context.ParseResult));
            var listed = client.SendAsync(RestRequest.Get(RestPath.Of("databases")), timeout.Token).GetAwaiter().GetResult();
            return [.. Failures.Check(listed).Json.Items("databases").SelectMany(names).Select(static name => new CompletionItem(name))];
        }
        catch (Exception failed) when (failed is CommandFailedException or OperationCanceledException)
        {
            return [];
        }
    }
}
