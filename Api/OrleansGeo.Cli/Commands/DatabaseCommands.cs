using System.CommandLine;
using System.Text.Json;
using OrleansGeo.Cli.Printing;
using OrleansGeo.Cli.Requests;

namespace OrleansGeo.Cli.Commands;

/// <summary>Commands for databases and their regions.</summary>
internal static class DatabaseCommands
{
    private const string OrNone = "; none removes the role";

    /// <summary>Creates <c>geo db</c>.</summary>
    public static Command Make(CommandFactory cli)
    {
        var shown = cli.Database();
        return CommandFactory.Group("db", "databases and their regions",
            cli.New("list", "list all databases", static session => session.AnswerAsync(
                RestRequest.Get(RestPath.Of("databases")), PrintList)),
            cli.New("show", "show a database", session => session.AnswerAsync(
                RestRequest.Get(PathOf(session.Get(shown))), Print), shown),
            Create(cli),
            Change(cli),
            DroppedDatabaseCommands.Drop(cli),
            DroppedDatabaseCommands.List(cli),
            DroppedDatabaseCommands.Undrop(cli),
            DroppedDatabaseCommands.Purge(cli),
            AddRegion(cli),
            DropRegion(cli),
            AddSuperRegion(cli),
            DropSuperRegion(cli),
            Rebuild(cli));
    }

    private static string PathOf(string database, params IEnumerable<string> below) => RestPath.Of(["databases", database, .. below]);

    private static Command Create(CommandFactory cli)
    {
        var name = new Argument<string>("NAME") { Description = "name of the new database" };
        var regions = new Argument<string[]>("REGION")
        {
            Description = "its regions; the first one is the primary region",
            Arity = ArgumentArity.OneOrMore,
        };
        var (survive, placement, secondary, witness) = (Survive(), Placement(), Secondary(""), Witness(""));
        return cli.New("create", "create a database", session =>
        {
            var all = session.Get(regions);
            var json = JsonText.Object(
                ("name", session.Get(name)), ("primaryRegion", all[0]), ("regions", all),
                ("survive", session.Get(survive)), ("placement", session.Get(placement)),
                ("secondaryRegion", session.Get(secondary)), ("witnessRegion", session.Get(witness)));
            return session.CreateAsync(RestRequest.Post(RestPath.Of("databases"), json), Print);
        }, name, regions, survive, placement, secondary, witness);
    }

    private static Command Change(CommandFactory cli)
    {
        var database = cli.Database();
        var primary = CommandFactory.Text("--primary", "REGION", "the new primary region");
        var (survive, placement, secondary, witness) = (Survive(), Placement(), Secondary(OrNone), Witness(OrNone));
        var wait = OperationCommands.Wait();
        return cli.New("change", "change the roles of regions, the survival goal or the placement of a database", session =>
        {
            var json = JsonText.Object(
                ("primaryRegion", session.Get(primary)), ("survive", session.Get(survive)), ("placement", session.Get(placement)),
                ("secondaryRegion", JsonText.NullIf(session.Get(secondary), "none")),
                ("witnessRegion", JsonText.NullIf(session.Get(witness), "none")));
            return OperationCommands.BeginAsync(session, RestRequest.Patch(PathOf(session.Get(database)), json), wait);
        }, database, primary, survive, placement, secondary, witness, wait);
    }

    private static Command AddRegion(CommandFactory cli)
    {
        var (database, wait) = (cli.Database(), OperationCommands.Wait());
        var region = new Argument<string>("REGION") { Description = "the region to add" };
        return cli.New("add-region", "add a region to a database", session => OperationCommands.BeginAsync(
            session, RestRequest.Put(PathOf(session.Get(database), "regions", session.Get(region))), wait), database, region, wait);
    }

    private static Command DropRegion(CommandFactory cli)
    {
        var (database, wait) = (cli.Database(), OperationCommands.Wait());
        var region = new Argument<string>("REGION") { Description = "the region to drop" };
        var force = new Option<bool>("--force")
        {
            Description = "drop a region that failed permanently, although data has its home there; recent writes may be lost",
        };
        return cli.New("drop-region", "drop a region from a database", session =>
        {
            var path = PathOf(session.Get(database), "regions", session.Get(region));
            var drop = RestRequest.Delete(RestPath.WithQuery(path, ("force", session.Get(force) ? "true" : null)));
            return OperationCommands.BeginAsync(session, drop, wait);
        }, database, region, force, wait);
    }

    private static Command AddSuperRegion(CommandFactory cli)
    {
        var (database, name, wait) = (cli.Database(), SuperRegion(), OperationCommands.Wait());
        var regions = new Argument<string[]>("REGION") { Description = "its regions", Arity = ArgumentArity.OneOrMore };
        return cli.New(
            "add-super-region", "add a super region, or change its regions: rows at home in one of them are stored only in these regions",
            session => OperationCommands.BeginAsync(
                session,
                RestRequest.Put(
                    PathOf(session.Get(database), "superRegions", session.Get(name)),
                    JsonText.Object(("regions", session.Get(regions)))),
                wait), database, name, regions, wait);
    }

    private static Command DropSuperRegion(CommandFactory cli)
    {
        var (database, name, wait) = (cli.Database(), SuperRegion(), OperationCommands.Wait());
        return cli.New("drop-super-region", "drop a super region, but not its regions", session => OperationCommands.BeginAsync(
            session, RestRequest.Delete(PathOf(session.Get(database), "superRegions", session.Get(name))), wait), database, name, wait);
    }

    private static Command Rebuild(CommandFactory cli)
    {
        var (database, wait) = (cli.Database(), OperationCommands.Wait());
        var empty = new Option<bool>("--empty")
        {
            Description = "where no replica has survived, give up the data and create an empty range",
        };
        return cli.New(
            "rebuild", "rebuild the ranges that lost their majority permanently, from surviving replicas; recent writes may be lost",
            session => OperationCommands.BeginAsync(
                session,
                RestRequest.Post(RestPath.WithQuery(
                    PathOf(session.Get(database), "recover"), ("empty", session.Get(empty) ? "true" : null))),
                wait), database, empty, wait);
    }

    private static Argument<string> SuperRegion() => new("NAME") { Description = "name of the super region" };

    private static Option<string?> Survive() =>
        CommandFactory.Choice("--survive", "what the database survives: the loss of any zone, or of any region", "zone", "region");

    private static Option<string?> Placement() => CommandFactory.Choice(
        "--placement", "default: every region has a replica; restricted: the replicas stay in the home region", "default", "restricted");

    private static Option<string?> Secondary(string more) => CommandFactory.Text(
        "--secondary", "REGION", "the region that leads when the primary region is lost" + more);

    private static Option<string?> Witness(string more) => CommandFactory.Text(
        "--witness", "REGION", "a region that only votes, so that a database of two regions survives the loss of one" + more);

    private static void PrintList(TextWriter output, JsonElement root) =>
        TextTable.WriteItems(output, root.Items("databases"), ["name", new("primary", "primaryRegion"), "regions", "survive", "tables"]);

    /// <summary>Prints a database.</summary>
    public static void Print(TextWriter output, JsonElement database) => TextTable.WriteGivenPairs(output,
    [
        ("name", database.Text("name")), ("primary", database.Text("primaryRegion")), ("regions", database.Text("regions")),
        ("secondary", database.Text("secondaryRegion")), ("witness", database.Text("witnessRegion")), ("survive", database.Text("survive")),
        ("placement", database.Text("placement")),
        ("super regions", string.Join(
            "; ", database.Items("superRegions").Select(static region => $"{region.Text("name")}: {region.Text("regions")}"))),
        ("tables", database.Text("tables")),
    ]);
}
