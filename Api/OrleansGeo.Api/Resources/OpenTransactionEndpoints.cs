using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints for open transactions, which are executed in several requests.</summary>
internal static class OpenTransactionEndpoints
{
    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1/databases/{db}/transactions").WithTags(TransactionEndpoints.Tag);
        group.MapPost("/begin", Begin)
            .Describe(
                "beginTransaction",
                "Begins an open transaction on the called node. It ends when it is committed, rolled back, or idle for too long",
                RequestShape.Plain)
            .Needs(EndpointRight.Read).Accepts<TransactionBeginBody>(isOptional: true, "application/json")
            .Produces<TransactionBegunView>(StatusCodes.Status201Created);
        group.MapPost("/{id}/read", Read)
            .Describe(
                "readInTransaction", "Reads rows by key, at the transaction's read timestamp and including its own writes",
                RequestShape.Plain)
            .Needs(EndpointRight.Read).Accepts<TransactionReadsBody>("application/json").Produces<TransactionReadsView>();
        group.MapGet("/{id}/tables/{table}/rows", Scan)
            .Describe(
                "scanInTransaction",
                "Returns a page of rows in key order, at the transaction's read timestamp and including its own writes",
                RequestShape.Plain.With([.. ScanEndpoints.Parameters]))
            .Needs(EndpointRight.Read).Produces<PageView>();
        group.MapPost("/{id}/write", Write)
            .Describe(
                "writeInTransaction",
                "Writes all given rows or none. Other transactions see them only after the commit. A row can be written several times",
                RequestShape.Write)
            .Needs(EndpointRight.Write).Accepts<TransactionWritesBody>("application/json").Produces<TransactionWritesView>();
        group.MapPost("/{id}/savepoint", Savepoint)
            .Describe("markInTransaction", "Sets a savepoint, to which the transaction can be rolled back", RequestShape.Write)
            .Needs(EndpointRight.Read).Accepts<SavepointBody>("application/json").Produces(StatusCodes.Status204NoContent);
        group.MapPost("/{id}/rollback", Rollback)
            .Describe(
                "rollbackTransaction", "Undoes all writes after a savepoint. Without a savepoint, ends the transaction",
                RequestShape.Write)
            .Needs(EndpointRight.Read).Accepts<RollbackBody>(isOptional: true, "application/json")
            .Produces(StatusCodes.Status204NoContent);
        group.MapPost("/{id}/commit", Commit)
            .Describe(
                "commitTransaction",
                "Commits all writes at one timestamp, if the rows that were read have not changed. Can be repeated and then returns the "
                + "same response",
                RequestShape.Write)
            .Needs(EndpointRight.Read).Produces<TransactionCommittedView>();
    }

    private static Task<IResult> Begin(string db, HttpContext http, IGeoStore store) => JsonBody.ExecuteAsync(
        http, TransactionReader.Begin,
        async begin => Answer.Of(
            await store.BeginTransactionAsync(db, WithCaller(begin, http), http.Options(), http.RequestAborted),
            static begun => new TransactionBegunView(begun.Id, begun.Node, (long)begun.IdleTimeout.TotalMilliseconds),
            StatusCodes.Status201Created),
        allowEmpty: true);

    /// <summary>Adds the caller whose limits of open transactions apply, unless this host limits no caller.</summary>
    internal static TransactionBegin WithCaller(TransactionBegin begin, HttpContext http) =>
        http.RequestServices.GetRequiredService<CallerLimits>() == CallerLimits.None
            ? begin
            : begin with
            {
                Caller = CallerId.Of(http).ToString(),
                CallerOpenMax = Credential.Of(http)?.Limits.OpenTransactions,
            };

    private static Task<IResult> Read(string db, string id, HttpContext http, IGeoStore store) =>
        TransactionEndpoints.WithStepsAsync(db, http, store, TransactionParts.Reads, async (steps, tables, meta) =>
        {
            var answer = await store.StepTransactionAsync(
                db, id, new TransactionStep.Read(steps.Reads), http.Options(), http.RequestAborted);
            meta = MetaHeaders.Then(meta, answer.Meta);
            return answer.Value is TransactionAnswer.Rows rows
                ? ValuesAnswers.Reads(steps.Reads, tables, rows.Items, meta)
                : new GeoProblem(answer.Error!, meta);
        });

    private static Task<IResult> Write(string db, string id, HttpContext http, IGeoStore store) =>
        TransactionEndpoints.WithStepsAsync(db, http, store, TransactionParts.Writes, async (steps, _, meta) =>
        {
            var answer = await store.StepTransactionAsync(
                db, id, new TransactionStep.Write(steps.Writes), http.Options(), http.RequestAborted);
            meta = MetaHeaders.Then(meta, answer.Meta);
            return answer.Value is TransactionAnswer.Written written
                ? ValuesAnswers.Keys(written.Keys, meta)
                : new GeoProblem(answer.Error!, meta);
        });

    private static Task<IResult> Scan(string db, string id, string table, HttpContext http, IGeoStore store) =>
        ScanEndpoints.WithScanAsync(new(db, table), http, store, showsRows: true, then: async (found, scan) =>
        {
            var step = new TransactionStep.Scan(table, scan);
            var answer = await store.StepTransactionAsync(db, id, step, http.Options(), http.RequestAborted);
            var meta = MetaHeaders.Then(found.Meta, answer.Meta);
            return answer.Value is TransactionAnswer.Page page
                ? ValuesAnswers.Page(found.Value!, scan.Columns, page.Content, meta)
                : new GeoProblem(answer.Error!, meta);
        });

    private static Task<IResult> Savepoint(string db, string id, HttpContext http, IGeoStore store) =>
        NamedAsync(db, id, http, store, "name", static name => name is null ? null : new TransactionStep.Savepoint(name));

    private static Task<IResult> Rollback(string db, string id, HttpContext http, IGeoStore store) =>
        NamedAsync(
            db, id, http, store, "to",
            static name => name is null ? new TransactionStep.Rollback() : new TransactionStep.RollbackTo(name));

    // Executes a step whose only parameter is a name. The function returns null if the step requires the name.
    private static Task<IResult> NamedAsync(
        string db, string id, HttpContext http, IGeoStore store, string member, Func<string?, TransactionStep?> toStep) =>
        JsonBody.ExecuteAsync(
            http, members => toStep(members.Text(member)),
            async step =>
            {
                if (step is null)
                {
                    return new GeoProblem(Refusal.Wrong(member, "missing-member", $"'{member}' is missing."));
                }

                return Answer.Done(await store.StepTransactionAsync(db, id, step, http.Options(), http.RequestAborted));
            },
            allowEmpty: true);

    private static async Task<IResult> Commit(string db, string id, HttpContext http, IGeoStore store)
    {
        var answer = await store.StepTransactionAsync(db, id, new TransactionStep.Commit(), http.Options(), http.RequestAborted);
        return answer.Value is TransactionAnswer.Committed committed
            ? ValuesAnswers.Commit(committed.Result, answer.Meta)
            : new GeoProblem(answer.Error!, answer.Meta);
    }
}
