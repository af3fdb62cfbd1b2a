export default { input: "./openapi.json", output: "made", plugins: ["zod", { name: "@hey-api/sdk", validator: "zod" }] };
