using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace OrleansGeo.Api.Views;

// These types only describe request bodies in the OpenAPI document. Requests.JsonMembers reads the requests, because it names the member
// that is wrong.

/// <summary>
/// A database to create. <c>regions</c> includes the primary region. <c>survive</c> is zone or region, and <c>placement</c> is default or
/// restricted.
/// </summary>
internal sealed record DatabaseBody(
    string Name, string PrimaryRegion, ImmutableArray<string> Regions, string? SecondaryRegion = null, string? WitnessRegion = null,
    string? Survive = "zone", string? Placement = "default");

/// <summary>
/// A column to create. <c>default</c> is a value of the column's type, <c>gen_random_uuid()</c> for a uuid, or <c>now()</c> for a time.
/// <c>defaultExpression</c> is any expression of SQL without columns instead. If the column is added to a table with rows, these rows get
/// the default too, but null for <c>gen_random_uuid()</c>. <c>sqlType</c> is a type of SQL, such as <c>numeric(8,2)</c>, whose limits and
/// rounding hold for every write. <c>SELECT *</c> leaves out a <c>hidden</c> column.
/// </summary>
internal sealed record ColumnBody(
    string Name, string Type, bool? Nullable = null, JsonElement? Default = null, string? DefaultExpression = null, string? SqlType = null,
    SequenceBody? Sequence = null, bool? Hidden = false);

/// <summary>
/// A region, and the conditions for a row to be in it: each column in <c>when</c> has the value, or one of the values in a list. The last
/// case has no conditions.
/// </summary>
internal sealed record RegionCaseBody(string Region, JsonObject? When = null);

/// <summary>
/// The placement of a table's rows. <c>type</c> is regional, global or regional-by-row. For regional, <c>region</c> is primary or the name
/// of a region. For regional-by-row, each row is in the region that the string column <c>column</c> names (default: region); the column is
/// added if it is not listed. <c>as</c> computes that region: the first case that applies. Without <c>as</c>, the writer sets it, or it is
/// the region of the called node. With <c>follows</c>, it is the region of the row's parent. <c>rehome</c> is never, on-write or on-access.
/// Writes of a global table do not wait for the regions in <c>except</c>, whose strong reads go to the leaseholder.
/// </summary>
internal sealed record LocalityBody(
    string Type, string? Region = "primary", string? Column = null, ImmutableArray<RegionCaseBody>? As = null, string? Rehome = null,
    ImmutableArray<string>? Except = null, ParentBody? Follows = null);

/// <summary>The table whose rows a table follows, and the columns of the following table that have its primary key.</summary>
internal sealed record ParentBody(string Table, ImmutableArray<string> Columns);

/// <summary>
/// A secondary index to create. In a unique index no two rows of the table have the same values, whatever their regions; nulls are not
/// equal to each other. <c>storing</c> names further columns that the index contains.
/// </summary>
internal sealed record IndexBody(string Name, ImmutableArray<string> Columns, bool? Unique = false, ImmutableArray<string>? Storing = null);

/// <summary>A table to create.</summary>
internal sealed record TableBody(
    string Name, ImmutableArray<ColumnBody> Columns, ImmutableArray<string> PrimaryKey, ImmutableArray<IndexBody>? Indexes = null,
    LocalityBody? Locality = null, string? Survive = null, ImmutableArray<string>? Failover = null, ExpiryBody? Expiry = null,
    KeepVersionsBody? KeepVersions = null, ImmutableArray<CheckBody>? Checks = null, ImmutableArray<ForeignKeyBody>? ForeignKeys = null);

/// <summary>How long a table keeps old versions of its rows: from 600 seconds to 365 days.</summary>
internal sealed record KeepVersionsBody(long Seconds);

/// <summary>
/// A change of a table: either columns to add, or its placement and survival goal. Missing members stay unchanged. If <c>survive</c> is
/// null, the database's goal applies.
/// </summary>
internal sealed record TableChangeBody(
    ImmutableArray<ColumnBody>? AddColumns = null, LocalityBody? Locality = null, string? Survive = null,
    ImmutableArray<string>? Failover = null);

/// <summary>
/// The key at which to split a range: values of all key columns, or of the first ones. By default the range is split near its middle.
/// </summary>
internal sealed record SplitBody(ImmutableArray<JsonElement>? At = null);

/// <summary>The node that becomes the leader.</summary>
internal sealed record TransferLeaderBody(string Node);

/// <summary>
/// One write of a batch. <c>op</c> is put, insert, upsert, merge, delete or increment. The key may be in <c>key</c> or in the row. An
/// upsert sets the given columns, or creates the row. An increment adds <c>by</c> to the column <c>field</c>, and has no row.
/// <c>jsonTexts</c> has exact texts of JSON values in the row, as in a scan.
/// </summary>
internal sealed record BatchWriteBody(
    string Op, ImmutableArray<JsonElement>? Key = null, JsonObject? Row = null, string? Field = null, JsonElement? By = null,
    JsonElement? IfMatch = null, JsonElement? IfNoneMatch = null, JsonObject? JsonTexts = null);

/// <summary>The number that a sequence must not give any more, nor one before it.</summary>
internal sealed record AdvanceSequenceBody(long Past);

/// <summary>Whether the sequence had not passed the number yet.</summary>
internal sealed record AdvancedSequenceView(bool Moved);

/// <summary>A batch of independent writes.</summary>
internal sealed record BatchBody(ImmutableArray<BatchWriteBody> Writes);

/// <summary>The outcome of one write, the same as if it had been sent alone.</summary>
internal sealed record BatchResultView(
    int Status, ImmutableArray<JsonElement>? Key = null, string? Version = null, ProblemView? Problem = null);

/// <summary>
/// The outcomes, in the order of the writes. With the header 'Prefer: return=minimal', upserts, puts and inserts are faster, and each
/// success has only the status 204. <c>newestVersion</c> is then the highest version that was written, and <c>created</c> the number of new
/// rows.
/// </summary>
internal sealed record BatchView(ImmutableArray<BatchResultView> Results, string? NewestVersion = null, int? Created = null);

/// <summary>A row to read in a transaction.</summary>
internal sealed record TransactionReadBody(string Table, ImmutableArray<JsonElement> Key);

/// <summary>
/// A condition on a row: that it <c>exists</c> or not, that it has the <c>version</c>, that it satisfies <c>where</c> as in a scan, or
/// that its column <c>field</c> compares with <c>value</c> by <c>op</c>. A null column satisfies only 'is null', which has no value.
/// </summary>
internal sealed record TransactionConditionBody(
    string Table, ImmutableArray<JsonElement> Key, bool? Exists = null, string? Version = null, string? Field = null, string? Op = null,
    JsonElement? Value = null, string? Where = null);

/// <summary>A write of a transaction. It is written as in a batch, and also names its table.</summary>
internal sealed record TransactionWriteBody(
    string Table, string Op, ImmutableArray<JsonElement>? Key = null, JsonObject? Row = null, string? Field = null, JsonElement? By = null,
    JsonElement? IfMatch = null, JsonElement? IfNoneMatch = null, JsonObject? JsonTexts = null);

/// <summary>
/// A one-shot transaction: its reads, conditions and writes. <c>isolation</c> is serializable or strict. Reads return the rows as they were
/// before the writes. Each row can be written only once.
/// </summary>
internal sealed record TransactionBody(
    string? Isolation = "serializable", ImmutableArray<TransactionReadBody>? Reads = null,
    ImmutableArray<TransactionConditionBody>? Conditions = null, ImmutableArray<TransactionWriteBody>? Writes = null);

/// <summary>
/// A request to explain. <c>operation</c> is read, scan, write or transaction. A read has <c>key</c> or <c>keys</c>. A scan has
/// <c>query</c>, the query string of its path without the question mark. A write has the members of one write of a batch, or <c>writes</c>
/// with a whole batch. A transaction has the members of its body. <c>consistency</c> has the format of the header Geo-Consistency.
/// </summary>
internal sealed record ExplainBody(
    string Operation, string Database, string? Table = null, ImmutableArray<JsonElement>? Key = null,
    ImmutableArray<ImmutableArray<JsonElement>>? Keys = null, string? Consistency = null, string? Query = null, string? Op = null,
    JsonObject? Row = null, string? Field = null, JsonElement? By = null, JsonElement? IfMatch = null, JsonElement? IfNoneMatch = null,
    string? Isolation = null, ImmutableArray<TransactionReadBody>? Reads = null,
    ImmutableArray<TransactionConditionBody>? Conditions = null, ImmutableArray<TransactionWriteBody>? Writes = null);

/// <summary>A row that was read. <c>row</c> and <c>version</c> are null if it does not exist.</summary>
internal sealed record TransactionReadView(string Table, ImmutableArray<JsonElement> Key, JsonObject? Row, string? Version);

/// <summary>A row that was written. After a delete, the version is that of the deletion.</summary>
internal sealed record TransactionWrittenView(ImmutableArray<JsonElement> Key, string Version, bool Created);

/// <summary>The reads and writes of a transaction at its commit timestamp, in the order of its steps.</summary>
internal sealed record TransactionView(
    string CommitTimestamp, ImmutableArray<TransactionReadView> Reads, ImmutableArray<TransactionWrittenView> Writes);

/// <summary>
/// The options of an open transaction. With <c>asOf</c> it can only read, and reads the rows as of that timestamp. It ends after it has
/// been idle for <c>idleTimeoutMs</c>, by default 30,000.
/// </summary>
internal sealed record TransactionBeginBody(
    string? Isolation = "serializable", bool? ReadOnly = false, string? AsOf = null, long? IdleTimeoutMs = null);

/// <summary>An open transaction, and the node that executes it.</summary>
internal sealed record TransactionBegunView(string Id, string Node, long IdleTimeoutMs);

/// <summary>Rows to read.</summary>
internal sealed record TransactionReadsBody(ImmutableArray<TransactionReadBody> Reads);

/// <summary>The rows, in the order of the request. The version of a row that the transaction has written itself is null.</summary>
internal sealed record TransactionReadsView(ImmutableArray<TransactionReadView> Reads);

/// <summary>Rows to write.</summary>
internal sealed record TransactionWritesBody(ImmutableArray<TransactionWriteBody> Writes);

/// <summary>The key of a row that is written, with default values filled in.</summary>
internal sealed record TransactionKeyView(ImmutableArray<JsonElement> Key);

/// <summary>The keys of the rows that are written, in the order of the request.</summary>
internal sealed record TransactionWritesView(ImmutableArray<TransactionKeyView> Writes);

/// <summary>The name of a new savepoint.</summary>
internal sealed record SavepointBody(string Name);

/// <summary>The savepoint to which to roll back. Without one, the transaction ends.</summary>
internal sealed record RollbackBody(string? To = null);

/// <summary>The writes of a committed transaction, in the order in which the rows were first written.</summary>
internal sealed record TransactionCommittedView(string CommitTimestamp, ImmutableArray<TransactionWrittenView> Writes);

/// <summary>
/// A row of a page. Its version is null if the same open transaction has written it, or if it was read only from an index.
/// <c>jsonTexts</c> has the exact texts of JSON values that the row cannot show, such as JSON's own null; it is left out if there are none.
/// </summary>
internal sealed record ScannedRowView(ImmutableArray<JsonElement> Key, string? Version, JsonObject Row, JsonObject? JsonTexts = null);

/// <summary>A page of rows. <c>next</c> is null on the last page.</summary>
internal sealed record PageView(ImmutableArray<ScannedRowView> Rows, string? Next);

/// <summary>An RFC 9457 problem.</summary>
[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
internal sealed record ProblemView(
    string Type, string Title, int Status, string Detail, string Code, string? Field = null, bool? Retryable = null,
    long? RetryAfterMs = null, ImmutableSortedDictionary<string, string>? Facts = null, string? TraceId = null);
