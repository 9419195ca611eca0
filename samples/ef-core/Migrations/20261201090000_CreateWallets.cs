using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace OrleansGeo.Samples.EfCore.Migrations;

[DbContext(typeof(WalletContext))]
[Migration("20261201090000_CreateWallets")]
internal sealed class CreateWallets : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.CreateTable(
            name: "Wallets",
            columns: table => new
            {
                Id = table.Column<Guid>(type: "uuid", nullable: false),
                Owner = table.Column<string>(type: "text", nullable: false),
                Balance = table.Column<decimal>(type: "numeric(12,2)", precision: 12, scale: 2, nullable: false),
                xmin = table.Column<uint>(type: "xid", rowVersion: true, nullable: false),
            },
            constraints: table => table.PrimaryKey("PK_Wallets", wallet => wallet.Id));

        // Each row is at home in the region of the node that inserts it.
        migrationBuilder.Sql("""ALTER TABLE "Wallets" SET LOCALITY REGIONAL BY ROW""");
    }

    protected override void Down(MigrationBuilder migrationBuilder) => migrationBuilder.DropTable("Wallets");
}
