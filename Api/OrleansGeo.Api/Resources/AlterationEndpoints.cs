using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints that change columns, names and settings of tables, which stay in use.</summary>
internal static class AlterationEndpoints
{
    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1/databases/{db}/tables/{table}").WithTags("Tables");
        group.MapPatch("/columns/{column}", ChangeColumn)
            .Describe(
                "changeColumn",
                "Changes the name, type, default or sequence of a column, or whether it is nullable. To forbid nulls or to set a SQL type, "
                + "an operation checks the rows",
                RequestShape.Write)
            .Needs(EndpointRight.Admin).Accepts<ColumnChangeBody>("application/json").Produces<TableView>()
            .Produces<OperationView>(StatusCodes.Status202Accepted);
        group.MapDelete("/columns/{column}", DropColumn).Describe("dropColumn", "Drops a column", RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces<TableView>();
        group.MapDelete("/columns/{column}/former-type", DropFormerType)
            .Describe("dropFormerColumnType", "Lets a widened column return all values in its new type", RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces<TableView>();
        group.MapDelete("/former-column-names/{name}", DropFormerColumnName)
            .Describe("dropFormerColumnName", "Removes a former name of a renamed column", RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces<TableView>();
        group.MapPost("/checks", AddCheck)
            .Describe("addCheck", "Adds a check. It holds for new writes at once, and an operation checks the rows", RequestShape.Write)
            .Needs(EndpointRight.Admin).Accepts<CheckBody>("application/json").Produces<OperationView>(StatusCodes.Status202Accepted);
        group.MapDelete("/checks/{name}", DropCheck)
            .Describe("dropCheck", "Drops a check, even while it is being added", RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces<TableView>();
        MapForeignKeys(group);
        group.MapPost("/rename", Rename)
            .Describe("renameTable", "Renames a table. Its rows can still be read and written under the former name", RequestShape.Write)
            .Needs(EndpointRight.Admin).Accepts<RenameBody>("application/json").Produces<TableView>();
        group.MapDelete("/former-names/{name}", DropFormerName)
            .Describe("dropFormerTableName", "Removes a former name of a renamed table", RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces<TableView>();
        group.MapPut("/keep-versions", SetKeepVersions)
            .Describe(
                "setKeepVersions", "Sets how long a table keeps old versions. A shorter time removes older versions permanently",
                RequestShape.Write)
            .Needs(EndpointRight.Admin).Accepts<KeepVersionsBody>("application/json").Produces<TableView>();
        group.MapDelete("/keep-versions", ResetKeepVersions)
            .Describe("resetKeepVersions", "Lets a table keep old versions for the time that the nodes set", RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces<TableView>();
    }

    private static void MapForeignKeys(RouteGroupBuilder group)
    {
        group.MapPost("/foreign-keys", AddForeignKey)
            .Describe(
                "addForeignKey", "Adds a foreign key. It holds for new writes at once, and an operation checks the rows",
                    RequestShape.Write)
            .Needs(EndpointRight.Admin).Accepts<ForeignKeyBody>("application/json").Produces<OperationView>(StatusCodes.Status202Accepted);
        group.MapPost("/foreign-keys/{name}/validate", ValidateForeignKey)
            .Describe(
                "validateForeignKey", "Begins an operation that checks the rows for a foreign key that is not valid", RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces<OperationView>(StatusCodes.Status202Accepted);
        group.MapDelete("/foreign-keys/{name}", DropForeignKey)
            .Describe("dropForeignKey", "Drops a foreign key, even while it is being added", RequestShape.Write)
            .Needs(EndpointRight.Admin).Produces<TableView>();
    }

    private static Task<IResult> AddForeignKey(string db, string table, HttpContext http, IGeoStore store) => JsonBody.ExecuteAsync(
        http,
        ConstraintReader.ForeignKey,
        async key => Answer.Accepted(http, await store.AddForeignKeyAsync(new(db, table), key, http.Options(), http.RequestAborted)));

    private static async Task<IResult> ValidateForeignKey(string db, string table, string name, HttpContext http, IGeoStore store) =>
        Answer.Accepted(http, await store.ValidateForeignKeyAsync(new(db, table), name, http.Options(), http.RequestAborted));

    private static Task<IResult> DropForeignKey(string db, string table, string name, HttpContext http, IGeoStore store) =>
        AlterAsync(new(db, table), new TableAlteration.DropForeignKey(name), http, store);

    private static Task<IResult> SetKeepVersions(string db, string table, HttpContext http, IGeoStore store) =>
        JsonBody.ExecuteAsync(http, SpecReader.KeepVersions, keep => AlterAsync(new(db, table), keep, http, store));

    private static Task<IResult> ResetKeepVersions(string db, string table, HttpContext http, IGeoStore store) =>
        AlterAsync(new(db, table), new TableAlteration.KeepVersions(Time: null), http, store);

    private static async Task<IResult> ChangeColumn(string db, string table, string column, HttpContext http, IGeoStore store)
    {
        using var body = await JsonBody.ReadAsync(http, JsonBody.SpecBytesMax, allowPatch: true);
        if (!body.IsOk)
        {
            return body.Problem;
        }

        var found = await store.FindTableAsync(new(db, table), ReadBound.Strong, http.Options(), http.RequestAborted);
        if (!found.IsOk)
        {
            return new GeoProblem(found.Error, found.Meta);
        }

        if (AlterationReader.Column(body.Root, found.Value, column, out var sqlType, out var error) is { } alteration)
        {
            return await AlterAsync(new(db, table), alteration, http, store);
        }

        if (error is not null)
        {
            return new GeoProblem(error, found.Meta);
        }

        var change = sqlType is null
            ? store.ForbidNullAsync(new(db, table), column, http.Options(), http.RequestAborted)
            : store.SetSqlTypeAsync(new(db, table), column, sqlType, http.Options(), http.RequestAborted);
        return Answer.Accepted(http, await change);
    }

    private static Task<IResult> AddCheck(string db, string table, HttpContext http, IGeoStore store) => JsonBody.ExecuteAsync(
        http, ConstraintReader.Check,
        async check => Answer.Accepted(http, await store.AddCheckAsync(new(db, table), check, http.Options(), http.RequestAborted)));

    private static Task<IResult> DropCheck(string db, string table, string name, HttpContext http, IGeoStore store) =>
        AlterAsync(new(db, table), new TableAlteration.DropCheck(name), http, store);

    private static Task<IResult> DropColumn(string db, string table, string column, HttpContext http, IGeoStore store) =>
        AlterAsync(new(db, table), new TableAlteration.DropColumn(column), http, store);

    private static Task<IResult> DropFormerType(string db, string table, string column, HttpContext http, IGeoStore store) =>
        AlterAsync(new(db, table), new TableAlteration.DropFormerType(column), http, store);

    private static Task<IResult> DropFormerColumnName(string db, string table, string name, HttpContext http, IGeoStore store) =>
        AlterAsync(new(db, table), new TableAlteration.DropFormerColumnName(name), http, store);

    private static Task<IResult> DropFormerName(string db, string table, string name, HttpContext http, IGeoStore store) =>
        AlterAsync(new(db, table), new TableAlteration.DropFormerName(name), http, store);

    private static Task<IResult> Rename(string db, string table, HttpContext http, IGeoStore store) => JsonBody.ExecuteAsync(
        http, static members => members.Name("name", NameKind.Table, required: true),
        name => AlterAsync(new(db, table), new TableAlteration.Rename(name!), http, store));

    private static async Task<IResult> AlterAsync(TableRef table, TableAlteration alteration, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.AlterTableAsync(table, alteration, http.Options(), http.RequestAborted), TableView.Of);
}
