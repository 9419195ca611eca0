using OrleansGeo.Requests;
using OrleansGeo.Rights;

namespace OrleansGeo.Sql.Running;

/// <summary>The store as the caller of SQL may use it. So a statement needs the right of the request of REST with its effect.</summary>
internal sealed class CallerStore(IGeoStore store, ExecuteSql request, RequestSource? source, IRequestLog? log) : GuardedStore(store)
{
    protected override RequestSource? Source => source;

    protected override IRequestLog? Log => log;

    /// <summary>Returns null if the caller may write rows and use sequences.</summary>
    public static GeoError? RefusalOfWrites(ExecuteSql request) => RefusalOf(request, RightLevel.Write);

    /// <summary>Returns null if the caller has a right in the database of the request.</summary>
    public static GeoError? RefusalOf(ExecuteSql request, RightLevel level) => new StoreRight(level, request.Database) is var needed
        && request.Sql.Rights.Include(request.Database, needed) ? null : new(GeoErrorKind.Invalid, StoreRight.RefusalCode, Lacks(needed));

    protected override bool Has(StoreRight needed) => request.Sql.Rights.Include(request.Database, needed);

    protected override string Refuse(StoreRight needed) => needed.Database is { } other && other != request.Database
        ? $"{Lacks(needed with { Database = null })}; with {needed}, send it to the database {other}"
        : Lacks(needed);

    protected override TransactionBegin WithCaller(TransactionBegin begin) => begin;

    private static string Lacks(StoreRight needed) => $"the statement needs the right {needed}, which the caller does not have";
}
