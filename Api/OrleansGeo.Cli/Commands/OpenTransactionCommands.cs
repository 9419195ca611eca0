using System.CommandLine;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>Commands that begin and end a transaction over several commands. Rows are read and written with <c>--txn</c>.</summary>
internal static class OpenTransactionCommands
{
    /// <summary>Creates the commands below <c>geo txn</c>.</summary>
    public static IEnumerable<Command> Make(CommandFactory cli) => [Begin(cli), Savepoint(cli), Rollback(cli), Commit(cli)];

    /// <summary>Creates the option of commands that read or write rows in an open transaction.</summary>
    public static Option<string?> InTransaction() => CommandFactory.Text(
        "--txn", "ID", "in the open transaction with this id, which 'geo txn begin' has printed");

    /// <summary>Returns the path of an open transaction, or of something below it.</summary>
    public static string PathOf(string database, string id, params IEnumerable<string> below) =>
        RestPath.Of(["databases", database, "transactions", id, .. below]);

    private static Command Begin(CommandFactory cli)
    {
        var database = cli.Database();
        var isolation = CommandFactory.Choice(
            "--isolation", "serializable, or strict: transactions on different rows are also ordered as they were acknowledged",
            "serializable", "strict");
        var readOnly = new Option<bool>("--read-only") { Description = "refuse writes" };
        var at = CommandFactory.Text("--at", "TIME", "read the rows as they were at this time or version, from a replica nearby");
        var idle = CommandFactory.Number("--idle-timeout-ms", "roll back after N milliseconds without a command; 30,000 unless given");
        return cli.New("begin", "begin a transaction over several commands, and print its id for their option --txn", session =>
        {
            var json = JsonText.Object(
                ("isolation", session.Get(isolation)), ("asOf", session.Get(at)), ("readOnly", session.Get(readOnly) ? true : null),
                ("idleTimeoutMs", session.Get(idle)));
            return session.AnswerAsync(
                RestRequest.Post(PathOf(session.Get(database), "begin"), json), static (output, root) => output.WriteLine(root.Text("id")));
        }, database, isolation, readOnly, at, idle);
    }

    private static Command Savepoint(CommandFactory cli)
    {
        var (database, id) = (cli.Database(), Id());
        var name = new Argument<string>("NAME") { Description = "name of the savepoint" };
        return cli.New("savepoint", "set a savepoint, to which an open transaction can be rolled back", session => session.AnswerAsync(
            RestRequest.Post(PathOf(session.Get(database), session.Get(id), "savepoint"), JsonText.Object(("name", session.Get(name))))),
            database, id, name);
    }

    private static Command Rollback(CommandFactory cli)
    {
        var (database, id) = (cli.Database(), Id());
        var to = CommandFactory.Text("--to", "NAME", "undo only what was written after this savepoint");
        return cli.New("rollback", "end an open transaction without its writes", session => session.AnswerAsync(
            RestRequest.Post(PathOf(session.Get(database), session.Get(id), "rollback"), JsonText.Object(("to", session.Get(to))))),
            database, id, to);
    }

    private static Command Commit(CommandFactory cli)
    {
        var (database, id) = (cli.Database(), Id());
        return cli.New("commit", "commit an open transaction: all of its writes take effect, or none", session => session.AnswerAsync(
            RestRequest.Post(PathOf(session.Get(database), session.Get(id), "commit")),
            TransactionCommand.Print), database, id);
    }

    private static Argument<string> Id() => new("ID") { Description = "id of the transaction, which 'geo txn begin' has printed" };
}
